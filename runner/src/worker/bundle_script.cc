// SPDX-License-Identifier: GPL-2.0-or-later
// Generates repro.sh, the script in a bundle that reruns the failed case.
#include "worker/case_bundle.h"
#include "worker/host_info.h"

// The Debian packages that a lab needs. The Makefile passes the list; it is empty in a build without the
// Makefile.
#ifndef O2LAB_PACKAGES
#define O2LAB_PACKAGES ""
#endif

namespace o2lab {

std::string host_check_script(std::string_view script) {
  return fmt::format(R"sh(if [ ! -e /proc/self/exe ] || [ ! -e /sys/devices ]; then
  echo "{0}: /proc or /sys is not mounted: mount -t proc proc /proc; mount -t sysfs sysfs /sys" >&2
  exit 3
fi
missing=
for package in {1}; do
  state=$(dpkg-query -W -f '${{db:Status-Status}}' "$package" 2>/dev/null) || state=
  [ "$state" = installed ] || missing="$missing $package"
done
if [ -n "$missing" ] && command -v dpkg-query >/dev/null; then
  echo "{0}: packages are missing (names as in {2}): apt-get install --no-install-recommends$missing" >&2
  exit 3
fi
# The dynamic loader would exit with 1, which reads as the result of a case.
if command -v ldd >/dev/null && library=$(LC_ALL=C ldd "$here/bin/o2lab" 2>&1 | grep -m1 'not found'); then
  echo "{0}: a library is missing or too old ($library): for libstdc++ and libgcc_s, install those of GCC 16" >&2
  exit 3
fi
# When run as root, libvirt 9.0 looks up this user before it reads its configuration.
if [ "$(id -u)" = 0 ] && ! getent passwd libvirt-qemu >/dev/null; then
  echo "{0}: libvirt needs the system user libvirt-qemu; create it with: useradd --system --user-group --no-create-home --shell /usr/sbin/nologin libvirt-qemu" >&2
  exit 3
fi
)sh",
                     script, O2LAB_PACKAGES, host_info().at("os"));
}

std::string repro_script() {
  return R"sh(#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Reruns the failed case with the kernel, image and program in this bundle. Exits with 0 if the case fails in the same way,
# and with 1 if it does not. Takes the options of `o2lab repro` (--accel, --clock, --repeat, --results).
set -eu
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
)sh" + host_check_script("repro.sh") +
         R"sh(export O2LAB_ROOT="$here"
exec "$here/bin/o2lab" repro "$here" "$@"
)sh";
}

}  // namespace o2lab
