#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The last step of record_release.sh: packs the runs in the current directory, without large files and without names of this host.
# Usage: pack_release.sh CHECKOUT
set -euo pipefail

unset CDPATH
releases=$(realpath "$(dirname "$0")/../../testdata/releases")
checkout=$1 work=$PWD
release=$(git -C "$checkout" rev-parse --short=7 HEAD)
host=$(jq -r .host.name runs/passed/run.json)

# Only cases that keep to the case API are recorded. The others would freeze the internal headers that they include.
list_internal_cases() {
  local file header
  grep -rE --include='*.cc' '^#include "' cases | sort | while IFS=':"' read -r file _ header _; do
    header=${header##*../}
    grep -qxF -e "$header" -e "cases/$header" -e "runner/src/$header" "$checkout/runner/public_headers" || echo "$file"
  done | uniq
}

replace_host_names() {
  local file
  grep -rlIF -e "$work" -e "$checkout" -e "$HOME" -e "$host" runs night nights printed bundle |
    xargs sed -i -e "s|$(uname -r)|6.1.0|g" -e "s|$work|/srv/o2lab|g" -e "s|$checkout|/srv/o2lab|g" -e "s|$HOME/\.|/home/o2lab/.|g" -e "s|\"$host\"|\"lab-host\"|g"
  find . -name history.db -type f | while read -r file; do
    sqlite3 "$file" "UPDATE runs SET host = 'lab-host', dir = replace(dir, '$work', '/srv/o2lab'),
      command = replace(replace(command, '$work', '/srv/o2lab'), '$checkout', '/srv/o2lab');
      UPDATE kernels SET json = replace(replace(replace(json, '$work', '/srv/o2lab'), '$checkout', '/srv/o2lab'), '$HOME/.', '/home/o2lab/.');
      UPDATE cases SET reason = replace(reason, '$work', '/srv/o2lab'); VACUUM"
  done
}

# Empties the binaries, dumps and patches of the bundle, and updates their checksums. The program becomes a script that prints its
# arguments.
shrink_bundle() (
  cd bundle
  find . -type f \( -size +50k -o -name '*.so' -o -name '*.patch' \) ! -name MANIFEST.json -exec truncate -s 0 {} +
  printf '#!/bin/sh\necho "$@"\n' >bin/o2lab
  manifest=$(find . -type f -printf '%P\n%s\n' -exec sha256sum {} \; | jq -Rn --slurpfile old MANIFEST.json '
    ([inputs | {key: ., value: {size: (input | tonumber), sha256: input[:64]}}] | from_entries) as $files
    | $old[0] | .pieces[] |= . + $files[.name]')
  echo "$manifest" >MANIFEST.json
)

rm -rf archive
mkdir -p nights archive/{bundle,nights}
list_internal_cases >cases/internal
{
  find cases lab/topologies/*.toml try nightly.table printed/*.{exit,json} -type f ! -name '*.md' ! -name '*-report.txt' ! -name .shellcheckrc \
    ! \( -name '*.h' ! -path 'cases/bugs/*' \) | grep -vxFf cases/internal
  find runs night ! -type d \( -type l -o -name '*.json' -o -name '*.jsonl' -o -name history.db -o -path '*/findings/*' \) ! -name heartbeat.json
  find nights \( -name roots -o -name cases \) -prune -o ! -type d ! -name '*.html' ! -name '*.xml' -print
} | tar -c -T - | tar -x -C archive
tar -xf runs/failed/cases/*/bundle.tar.zst --strip-components=1 -C archive/bundle
cd archive
# The events of these runs would take most of the space, and the other runs already cover the format.
rm -f runs/{known,failed,try,bisect,costs,fuzz,sweep}/events.jsonl
replace_host_names
shrink_bundle
tar -c --sort=name --owner=0 --group=0 --numeric-owner -- * | xz -9e >"$releases/$release.tar.xz"
ls -l "$releases/$release.tar.xz"
