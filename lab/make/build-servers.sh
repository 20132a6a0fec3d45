#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make servers`: builds the server image for the Debian release in $RELEASE, or for each supported release.
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/lib.sh"

for release in ${RELEASE:-bookworm trixie}; do
  run_step "servers with $release" idle:1800 TERM images/cloud/servers.sh build "$release"
done
