# The server, launcher and shell in an image: built with the Swift toolchain, run with next to nothing.
#   docker build -f docker/Dockerfile -t aviary .
# The folder .git is not sent to the engine: --build-arg AVIARY_COMMIT=$(git rev-parse HEAD) lets 'aviary --version' tell the commit,
# and AVIARY_TAG its tag.
# BUILT names what holds the finished root under /image: the stage below, or an image of your own.
ARG BUILT=build

FROM swift:6.3-bookworm AS build
RUN apt-get update \
    && apt-get install -y --no-install-recommends libyaml-dev zlib1g-dev pkg-config make python3 binutils dash busybox-static bash \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY . .
ARG AVIARY_COMMIT=unknown
ARG AVIARY_TAG
# The time of the files in the packages.
ARG SOURCE_DATE_EPOCH
RUN make package && docker/assemble.sh .build/package/aviary-*/bin/aviary /image

FROM ${BUILT} AS built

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
