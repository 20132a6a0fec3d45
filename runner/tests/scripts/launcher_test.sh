#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests which variables and directories lab/container/o2lab gives to a fake container engine.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=lab/container/mounts.sh
source "$repository/lab/container/mounts.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT

install /dev/stdin "$tmp/engine" <<'SCRIPT'
#!/bin/bash
cd "${0%/*}"
printf '%s\n' "$*" >>calls
case "$*" in
  inspect*) cat running ;;
  run*) echo "true ${*: -1}" >running ;;
  rm*) rm -f running ;;
  *pgrep*) cat processes ;;
  *' make none') exit 7 ;;
esac
SCRIPT
launcher=$repository/lab/container/o2lab
mkdir "$tmp"/{home,more}
echo 2 >"$tmp/processes"

launch() { # [VARIABLE=VALUE…] COMMAND…: sets code
  : >"$tmp/calls"
  code=0
  env -i PATH="$PATH" HOME="$tmp/home" O2LAB_ENGINE="$tmp/engine" "$@" >"$tmp/out" 2>&1 </dev/null || code=$?
}
was_mounted() { grep -q -- "^run .*--volume $1:$1 " "$tmp/calls"; }
was_not_restarted() { ! grep -qE '^(run|rm) ' "$tmp/calls"; }

cd "$tmp"
launch O2LAB_ENGINE=none "$launcher" make
check 'a missing engine gives a one-line error' test "$(cut -d: -f2 "$tmp/out")" = ' cannot find none'
launch "$launcher" make none
check 'the exit code is that of the command' test "$code" = 7
check 'the checkout is mounted' was_mounted "$(mount_point_of "$repository")"
check 'make runs in the checkout, as the same user' grep -q -- "^exec .*--user $(id -u):$(id -g) --workdir $repository " "$tmp/calls"
launch "$launcher" run steps.sh
check 'o2lab runs in the current directory' grep -q -- "--workdir $tmp " "$tmp/calls"
check 'messages name the launcher' grep -qF "O2LAB_CALLED_AS=$launcher " "$tmp/calls"
check 'the container is reused' was_not_restarted

mapfile -t documented < <(grep '^|' "$repository/lab/docs/variables.md" | cut -d'|' -f2 | grep -oE '[A-Z][A-Z0-9_]+')
launch "${documented[@]/%/=$tmp/value}" TERM=xterm UNLISTED=1 "$launcher" list
check 'exactly the variables of the manual are passed on' \
  diff <(printf '%s\n' HOME TERM KERNEL_CONFIG "${documented[@]}" | sort -u) <(grep -oP -- '--env=\K\w+' "$tmp/calls" | sort -u)

launch KERNEL_CONFIG=/usr/src/report.config "$launcher" list
check 'an idle container restarts for the path in a variable' was_mounted /usr/src
launch O2LAB_MOUNT="$tmp/more" "$launcher" list
check 'O2LAB_MOUNT applies to a running container' was_mounted "$tmp/more"
check 'earlier mounts stay' was_mounted /usr/src
launch O2LAB_MOUNT="$tmp/absent" "$launcher" list
check 'a wrong O2LAB_MOUNT is refused' grep -q 'absent: no such' "$tmp/out"

echo 9 >"$tmp/processes"
launch "$launcher" make smoke KERNEL=/media/linux
check 'a busy container keeps its labs' was_not_restarted
check 'the refusal names the remedy' grep -q '/media is not in the container.*o2lab stop' "$tmp/out"
launch "$launcher" exec node1 ls /media
check 'a path on a node needs no mount' test "$code" = 0

ln -s /srv "$tmp/a link"
for text in /srv/new --kernel=/srv/a a.rpm,/srv/b.rpm 'ARGS=--results /srv/new' 'KERNEL=a link' file:///srv/linux#next; do
  check "a path is found in $text" grep -qx /srv <(list_mount_points_in "$text")
done
check "the container's system is never hidden" test -z "$(list_mount_points_in / /etc/passwd CXX=/usr/bin/g++ /var /var/lib /var/lib/dpkg /lib)"
summary
