#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs mmdebstrap with the proxy and the mirror's password of this host.
# usage: mmdebstrap.sh ARGUMENT-OF-MMDEBSTRAP...
set -euo pipefail

options=()
while IFS= read -r option; do
  options+=("--aptopt=$option")
done < <(apt-config dump --format '%F "%v";%n' | grep -E '^Acquire::(http|https|Retries).*"[^"]+"' || true)
# mmdebstrap's apt would look for the mirror's password in the new root.
netrc='' netrc_parts=''
eval "$(apt-config shell netrc Dir::Etc::netrc/f netrc_parts Dir::Etc::netrcparts/d)"
options+=("--aptopt=Dir::Etc::netrc \"$netrc\";" "--aptopt=Dir::Etc::netrcparts \"$netrc_parts\";")

# mmdebstrap passes the number of a new pipe to dash, which accepts only the descriptors 0 to 9. Inherited descriptors therefore
# move above that range. They stay open, because they hold the locks of the callers.
for descriptor in {3..9}; do
  # shellcheck disable=SC2034 # only the open file matters
  if [[ -e /proc/self/fd/$descriptor ]]; then exec {moved}<&"$descriptor" {descriptor}<&-; fi
done
exec mmdebstrap "${options[@]}" "$@"
