#!/bin/sh
# Lets the next build link libyaml, zlib and the C++ library into the program: static.sh DIRECTORY
# The linker looks into the folders that pkg-config names before all others. In DIRECTORY it finds only archives.
set -eu
if [ $# != 1 ]; then
    echo "usage: static.sh DIRECTORY" >&2
    exit 1
fi
# macOS has all libraries but libyaml.
if [ "$(uname)" = Darwin ]; then
    mkdir -p "$1"
    cd "$1"
    prefix=$(brew --prefix libyaml)
    cp -f "$prefix/lib/libyaml.a" .
    printf '%s\n' "Name: yaml" "Description: libyaml as an archive" "Version: 0" "Cflags: -I$prefix/include" \
        "Libs: -L$PWD -lyaml" >yaml-0.1.pc
    exit
fi
# With glibc 2.38 or later, the program would need __isoc23_strtoull and another fmod, which older systems lack.
system=$(getconf GNU_LIBC_VERSION 2>/dev/null || uname)
case $system in
    "glibc 2.3"[4-7]) ;;
    *)
        echo "static.sh: 'make package' works on Debian 12, and other systems with glibc 2.34 to 2.37. This one has $system." >&2
        echo "For a container, Documentation/Internals/PACKAGES.md has the commands." >&2
        exit 1
        ;;
esac
mkdir -p "$1"
folder=$(cd "$1" && pwd)

# archive, and the package that has it in Debian
while read -r archive package; do
    path=$(clang -print-file-name="$archive")
    if [ ! -f "$path" ]; then
        echo "static.sh: there is no $archive. Type: apt-get install $package" >&2
        exit 1
    fi
    cp "$path" "$folder/$archive"
done <<END
libyaml.a libyaml-dev
libz.a zlib1g-dev
libstdc++.a g++
END

# Unused code of this member would make the program need arc4random, which only glibc 2.36 and later have. If the program
# ever uses std::random_device, the linker will miss it here.
ar d "$folder/libstdc++.a" random.o

# Swift's own library refers to hypotf, and nothing uses it. The one of the system would make the program need glibc 2.35.
# So the linker finds this one first.
clang -O2 -fno-math-errno -c -x c -o "$folder/hypotf.o" - <<END
float hypotf(float a, float b) {
    if (__builtin_isinf(a) || __builtin_isinf(b)) return __builtin_inff();
    return __builtin_sqrt((double)a * a + (double)b * b);
}
END
rm -f "$folder/libhypotf.a"
ar rcD "$folder/libhypotf.a" "$folder/hypotf.o"
echo 'GROUP(libhypotf.a libm.so.6)' >"$folder/libm.so"

# This file names the folder for all archives.
cat >"$folder/yaml-0.1.pc" <<END
Name: yaml
Description: libyaml as an archive
Version: 0
Libs: -L$folder -lyaml
END
