#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Compiles the membership agent and its unit tests, with sanitizers, in build/agent.
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/lib.sh"

configure_cmake images/agent agent -DCMAKE_BUILD_TYPE=Debug -DO2MEMBER_TESTS=ON -DO2MEMBER_SANITIZE=ON \
  -DCMAKE_CXX_COMPILER_LAUNCHER=ccache
exec ninja -C build/agent --quiet
