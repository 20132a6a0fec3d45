#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Installs GCC 16 and CMake 4.4 from conda-forge on Debian 12 or 13, which have neither. The commands go to /usr/local/bin, and
# /usr/bin/gcc stays Debian's. All programs of the system then load the libstdc++ of GCC 16. Needs root and micromamba.
# Usage: install-toolchain.sh
# The container image gets this file without the checkout, so this script must not use any other file of the checkout.
set -euo pipefail
umask 022

gcc_version=16 cmake_version=4.4
# The launcher may mount the host's /opt into the container, which would hide a toolchain there.
prefix=/usr/local/lib/o2lab-toolchain
target=x86_64-conda-linux-gnu

die() { # CODE TEXT
  printf 'install-toolchain.sh: %s\n' "$2" >&2
  exit "$1"
}

install_packages() { # DIRECTORY ARGUMENT_OF_MICROMAMBA…
  micromamba create --quiet --yes --root-prefix "$downloads" --prefix "$1" --override-channels --channel conda-forge "${@:2}" ||
    die 3 'micromamba could not install the packages: see the error above'
}

install_gcc() {
  local packages=({gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}_linux-64 libgcc libstdcxx libsanitizer) directory name
  # The dependencies would add a second glibc, and a zlib and a zstd that would take precedence over Debian's.
  install_packages "$prefix/gcc" --no-deps "${packages[@]/%/=$gcc_version}" {binutils,ld}_impl_linux-64
  directory=$(echo "$prefix/gcc/lib/gcc/$target/$gcc_version".*)
  # conda-forge's specs would write this prefix into the RPATH of each program, including those for Debian packages.
  # multilib: the linker must search GCC's libraries before Debian's older ones.
  # lib: this libstdc++ has only weak references to pthreads, so std::thread would fail in a static program.
  {
    cat "$directory/builtin.specs"
    printf '*multilib:\n.:../lib:x86_64-linux-gnu ;\n\n*lib:\n+ %%{static:'
    printf -- '-u pthread_%s ' create join detach once key_create {get,set}specific cond_{wait,signal,broadcast,destroy}
    printf '}\n\n'
  } >"$directory/specs"
  for name in cc c++ gcc g++; do
    printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$prefix/gcc/bin/$target-$name" | install /dev/stdin "/usr/local/bin/$name"
    # ccache identifies a compiler by its size and time, which must not change from one CI job to the next.
    touch --reference="$directory/libgcc.a" "/usr/local/bin/$name"
  done
  ln -sf "$prefix/gcc/bin/$target-gcov" /usr/local/bin/gcov
  # The name sorts before the file that lists Debian's directories.
  echo "$prefix/gcc/lib" >/etc/ld.so.conf.d/00-o2lab-toolchain.conf
  /sbin/ldconfig
}

install_cmake() {
  install_packages "$prefix/cmake" "cmake=$cmake_version"
  # CMake searches its own prefix, where a build could find the OpenSSL or zlib of conda-forge.
  rm -rf "$prefix"/cmake/{include,lib/cmake,lib/pkgconfig}
  ln -sf "$prefix"/cmake/bin/{cmake,ctest} /usr/local/bin
}

(($# == 0)) || die 2 "$1: this script takes no arguments"
((EUID == 0)) || die 3 'run this script as root'
command -v micromamba >/dev/null || die 3 'micromamba is not in PATH: install it (https://mamba.readthedocs.io)'
downloads=$(mktemp -d)
trap 'rm -rf "$downloads"' EXIT
echo "installing: GCC $gcc_version and CMake $cmake_version in $prefix"
install_gcc
install_cmake
