#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs clang-format on all C++ sources of the checkout.
# Usage: format.sh OPTION…    options of clang-format, such as -i
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/../../.."

git ls-files -co --exclude-standard 'runner/**' 'cases/**' 'images/agent/**' | grep -E '\.(cc|h)$' | xargs -r clang-format "$@"
