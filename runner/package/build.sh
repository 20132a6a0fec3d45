#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Builds Debian packages, checks them with lintian, and puts them into build/packages:
# `apt install ./build/packages/NAME_*.deb` installs one.
# usage: build.sh RECIPE...
# RECIPE is a directory with debian/. If it has a script source.sh, that script adds more files to the package source.
set -euo pipefail
shopt -s nullglob inherit_errexit
umask 022

unset CDPATH
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
out=$root/build/packages

die() {
  printf 'packages: %s\n' "$1" >&2
  exit 3
}

build() { # RECIPE
  local recipe=$root/$1 name source log start=$SECONDS
  name=$(dpkg-parsechangelog -l "$recipe/debian/changelog" -S Source)
  # dpkg-buildpackage writes to the parent directory, so each recipe gets its own.
  source=$work/$name/source
  log=$out/$name.log
  mkdir -p "$source"
  cp -R "$recipe/." "$source/"
  if [[ -x $recipe/source.sh ]]; then
    rm "$source/source.sh"
    "$recipe/source.sh" "$source"
  fi
  # dpkg does not know a GCC or a CMake from outside Debian. CMake checks their versions.
  (cd "$source" && dpkg-buildpackage --build=binary --no-sign --no-check-builddeps) >"$log" 2>&1 ||
    die "$name does not build: $(grep -m1 -E "(^|[ :])error:|^E: " "$log" || tail -n1 "$log") (log $log)"
  lintian --fail-on error "$work/$name"/*.changes >>"$log" 2>&1 || die "lintian: $(grep -m1 '^E: ' "$log" || tail -n1 "$log") (log $log)"
  rm -f "$out/$name"[_-]*.deb
  mv "$work/$name"/*.deb "$out/"
  printf 'packages: %s %s after %d s\n' "$name" "$(dpkg-parsechangelog -l "$recipe/debian/changelog" -S Version)" $((SECONDS - start))
}

if (($# == 0)) || [[ $1 == -* ]]; then
  echo 'usage: build.sh RECIPE...' >&2
  exit 2
fi
mkdir -p "$out"
exec 9>"$out/.lock"
flock 9
# The path is the same for every build, so that the compiler cache hits.
work=$out/.work
rm -rf "$work"
mkdir "$work"
export DEB_BUILD_OPTIONS=noautodbgsym
if command -v ccache >/dev/null; then export CMAKE_CXX_COMPILER_LAUNCHER=ccache; fi
trap 'rm -rf "$work"' EXIT
for recipe; do build "$recipe"; done
(cd "$out" && dpkg-scanpackages --multiversion . >"$work/Packages" 2>"$work/scan.log" && mv "$work/Packages" .) ||
  die "cannot list the packages: $(tail -n1 "$work/scan.log")"
