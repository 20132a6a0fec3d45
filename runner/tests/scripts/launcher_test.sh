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
  run*) echo "true ${*: -1}" >running && grep -oP -- '--volume \K[^:]+' <<<"$*" >volumes ;;
  *' stat -L '*) "${@:5}" | grep -f <(sed 's/^/ /' volumes) | sed "\\, $PWD/disk,s/^/1/" ;;
  *' make nested') "$LAUNCHER" list /media ;;
  rm*) rm -f running ;;
  *pgrep*) cat processes ;;
  *' make none') exit 7 ;;
  *' test -w /dev/kvm') [[ ! -e drops-groups ]] ;;
esac
SCRIPT
launcher=$repository/lab/container/o2lab
mkdir "$tmp"/{home,disk,linux}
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

mapfile -t documented < <(sed -n '/^## Variables/,/^## /p' "$repository/lab/docs/commands.md" | grep '^|' | cut -d'|' -f2 | grep -oE '[A-Z][A-Z0-9_]+')
launch "${documented[@]/%/=$tmp/value}" TERM=xterm UNLISTED=1 "$launcher" list
check 'exactly the variables of the manual are passed on' \
  diff <(printf '%s\n' HOME TERM KERNEL_CONFIG "${documented[@]}" | sort -u) <(grep -oP -- '--env=\K\w+' "$tmp/calls" | sort -u)

launch KERNEL_CONFIG=/usr/src/report.config "$launcher" list
check 'an idle container restarts for the path in a variable' was_mounted /usr/src
check 'the restart is announced' grep -q 'restarting.*discards' "$tmp/out"
launch O2LAB_MOUNT=/usr/share "$launcher" list
check 'O2LAB_MOUNT applies to a running container' was_mounted /usr/share
check 'earlier mounts stay' was_mounted /usr/src
launch O2LAB_MOUNT="$tmp/absent" "$launcher" list
check 'a wrong O2LAB_MOUNT is refused' grep -q 'absent: no such' "$tmp/out"

# The fake engine reports another device for this directory.
launch "$launcher" list "$tmp/disk/new"
check 'a disk below a mounted directory causes a restart' was_mounted /tmp
launch LAUNCHER="$launcher" "$launcher" make nested
check 'a command that has no process yet prevents a restart' grep -q '/media is not in the container' "$tmp/out"

touch linux/Makefile
for target in clean distclean; do
  launch env -C linux "$launcher" make "$target"
  check "$target is refused beside another Makefile" test "$code" = 3 -a ! -s "$tmp/calls"
done
launch env -C linux "$launcher" make smoke
check 'make names its directory' grep -qxF "o2lab: make works in $repository" "$tmp/out"

mkdir -p copy/lab/make
cp -r "$repository/lab/container" copy/lab
touch copy/Makefile copy/lab/make/install-packages.sh
launch copy/lab/container/o2lab make
check 'a missing table of variables is an error' grep -q 'lab/docs/commands.md: cannot read' "$tmp/out"

echo 9 >"$tmp/processes"
launch XDG_STATE_HOME="$tmp/other" "$launcher" down
check 'a busy container needs no record of its mounts' test "$code" = 0
launch "$launcher" make smoke KERNEL=/media/linux
check 'a busy container keeps its labs' was_not_restarted
check 'the refusal names the remedy' grep -q '/media is not in the container.*o2lab stop' "$tmp/out"
launch "$launcher" exec node1 ls /media
check 'a path on a node needs no mount' test "$code" = 0

echo true older-image >"$tmp/running"
launch "$launcher" make smoke
check 'a busy container of an older image is not replaced' grep -q 'has an older image, but is busy' "$tmp/out"
launch "$launcher" down
check 'its labs can still be stopped' grep -q '^exec .*o2lab down$' "$tmp/calls"
echo 2 >"$tmp/processes"
launch "$launcher" make smoke
check 'it is replaced once it is idle' grep -q '^run ' "$tmp/calls"

if [[ -w /dev/kvm ]]; then
  check 'a usable /dev/kvm gives no warning' test "$(grep -c /dev/kvm "$tmp/out")" = 0
  touch "$tmp/drops-groups"
  rm "$tmp/running"
  launch "$launcher" make smoke
  check 'the loss of /dev/kvm is reported' grep -q 'warning: you may use /dev/kvm on the host, but not' "$tmp/out"
else
  skip 'the loss of /dev/kvm is reported' '/dev/kvm is not writable'
fi

ln -s /srv "$tmp/a link"
for text in /srv/new --kernel=/srv/a a.rpm,/srv/b.rpm 'ARGS=--results /srv/new' 'KERNEL=a link' file:///srv/linux#next; do
  check "a path is found in $text" grep -q ^/srv <(list_host_paths_in "$text")
done
check "the container's system is never hidden" test -z "$(list_host_paths_in / /etc/passwd CXX=/usr/bin/g++ /var /var/lib /var/lib/dpkg /lib)"
summary
