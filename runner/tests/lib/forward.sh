#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The target of the links in runner/tests, which keep released paths working. Runs the script of the link's name in a subdirectory.
script=("$(dirname "$0")"/*/"${0##*/}")
exec "${script[0]}" "$@"
