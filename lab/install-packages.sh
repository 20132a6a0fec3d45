#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Installs Debian packages with apt, through sudo for an ordinary user. The Makefile has the package lists.
# Usage: install-packages.sh missing PACKAGE…                    install the missing packages, and create the user for libvirt
#        install-packages.sh all PACKAGE…                        install or upgrade all of the packages
#        install-packages.sh unless-found 'PROGRAM…' PACKAGE…    the same, unless all of the programs are in PATH
# The container image is built from this file and the Makefile alone, so this script must not use any other file of the checkout.
set -euo pipefail

install_packages() {
  local as_root=()
  echo "installing: $*"
  if [[ $EUID -ne 0 ]]; then
    command -v sudo >/dev/null || {
      echo "make deps: you are not root and sudo is not installed: ask an administrator to run: apt-get install $*" >&2
      exit 3
    }
    as_root=(sudo)
  fi
  "${as_root[@]}" apt-get update -q
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "$@"
}

install_missing_packages() {
  local package missing=()
  for package; do
    [[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || missing+=("$package")
  done
  if ((${#missing[@]})); then install_packages "${missing[@]}"; fi
}

# When run as root, libvirt 9.0 looks up this user before it reads its configuration. The package that creates the user has too
# many dependencies.
create_libvirt_user() {
  if [[ $EUID -ne 0 ]] || getent passwd libvirt-qemu >/dev/null; then return; fi
  useradd --system --user-group --no-create-home --shell /usr/sbin/nologin libvirt-qemu
}

case ${1:-} in
  missing)
    install_missing_packages "${@:2}"
    create_libvirt_user
    ;;
  all) install_packages "${@:2}" ;;
  unless-found)
    read -ra programs <<<"$2"
    hash "${programs[@]}" 2>/dev/null || install_packages "${@:3}"
    ;;
  *)
    echo "usage: install-packages.sh missing|all|unless-found ['PROGRAM…'] PACKAGE…" >&2
    exit 2
    ;;
esac
