# The server, launcher and shell in an image: built with the Swift toolchain, run with next to nothing.
#   docker build -f docker/Dockerfile -t aviary .
# The folder .git is not sent to the engine: --build-arg AVIARY_COMMIT=$(git rev-parse HEAD) lets 'aviary --version' tell the commit,
# and AVIARY_TAG its tag.
# With --build-arg BUILT=binary nothing is compiled: the image gets the file `aviary` of the checkout, or the one that BINARY names.
# BUILT names what holds the finished root under /image: one of the two stages below, or an image of your own.
# The file needs BuildKit. Before Docker 23, set DOCKER_BUILDKIT=1.
ARG BUILT=build
# The base of the stage `binary`. The image gets its C library and its shells.
ARG DEBIAN=debian:bookworm-slim

FROM swift:6.3-bookworm AS build
RUN apt-get update \
    && apt-get install -y --no-install-recommends libyaml-dev zlib1g-dev pkg-config make python3 binutils dash busybox-static bash \
        ca-certificates libgssapi-krb5-2 \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY . .
ARG AVIARY_COMMIT=unknown
ARG AVIARY_TAG
# The time of the files in the packages.
ARG SOURCE_DATE_EPOCH
# The engine keeps .build between builds, so it compiles the dependencies once. The image does not get that folder.
RUN --mount=type=cache,id=aviary-build,target=/source/.build,sharing=locked \
    make package && cp -a .build/package /package && docker/assemble.sh /package/aviary-*/bin/aviary /image

FROM ${DEBIAN} AS binary
RUN apt-get update \
    && apt-get install -y --no-install-recommends binutils busybox-static ca-certificates libgssapi-krb5-2 \
    && rm -rf /var/lib/apt/lists/*
COPY docker /docker
ARG BINARY=aviary
COPY ${BINARY} /aviary
# The folder `licences` of the tarball, if the checkout has a copy.
COPY LICENSE licence[s] /share/doc/aviary/licences/
# A program that needs other libraries than those of glibc fails here, and not in the image.
RUN chmod 755 /aviary && /aviary --version && /docker/assemble.sh /aviary /image

FROM ${BUILT} AS built

# docker/package/pack_image.py reads this stage too, for the image of 'make release'.
FROM scratch AS runtime
COPY --from=built /image/ /
# Some engines leave no other mark by which the program knows that it is in a container.
ENV PATH=/usr/local/bin:/bin container=oci
USER 1000:1000
WORKDIR /home/zookeeper
VOLUME ["/data", "/datalog", "/logs"]
EXPOSE 2181 2888 3888 8080
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=3s --start-period=30m --retries=3 CMD ["aviary", "health", "--live"]
ENTRYPOINT ["aviary", "entrypoint"]
CMD ["zkServer.sh", "start-foreground"]
