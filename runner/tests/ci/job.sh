# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs one job of a plan (plan.jq) in a fresh container, and measures it. The git server is in $server, and the files of the
# pipeline go to $pipeline. storage.sh has the steps for caches and artifacts.

# Each image is replaced by a fresh Debian of this release, with the micromamba of the host.
declare -A release_of_image=([mambaorg/micromamba:2-debian13]=trixie)

# read_list ARRAY JSON FILTER: the elements may have several lines.
read_list() { mapfile -d '' "$1" < <(jq -j "$3"' | tostring + "\u0000"' <<<"$2"); }
read_env_options() { read_list "$1" "$2" '.env | to_entries[] | "--env", "\(.key)=\(.value)"'; }

# Runs in the background, because bash would otherwise defer the traps of the test.
in_job() {
  podman exec --interactive "${step_options[@]}" "$container" "$@" <&0 &
  wait $!
}

step_run() { in_job "$@" </dev/null; }

# step_checkout URL REVISION DEPTH DIRECTORY
step_checkout() {
  # shellcheck disable=SC2016 # expanded in the container
  step_run sh -ec 'git init -q "$4"; cd "$4"; git remote add origin "$1"
    git fetch -q --no-tags --depth "$3" origin "+$2:refs/remotes/origin/tested"; git checkout -q --force --detach origin/tested' sh "$@"
}

# Prints the megabytes of the image, the container's layer and the workspace.
print_disk_use() { podman exec "$container" du -smxc / "$workspace" 2>/dev/null | sed -n 's/\ttotal$//p'; }

# A kernel tree takes seconds to measure, so the interval grows with that time.
sample_disk_use() {
  local start
  trap 'kill $! 2>/dev/null; exit' TERM
  while podman container exists "$container"; do
    start=$SECONDS
    print_disk_use || true
    sleep $((5 + 10 * (SECONDS - start))) &
    wait $!
  done
}

start_job_container() { # JOB
  local image options variables
  image=$(jq -r .image <<<"$1")
  [[ -v release_of_image[$image] ]] || { echo "the test does not know the image $image: add it to runner/tests/ci/job.sh" && return 1; }
  if [[ -e /dev/kvm ]]; then read_list options "$1" '.options[]'; else read_list options "${1//'"--device","/dev/kvm"'/null}" '.options[] | values'; fi
  read_env_options variables "$1"
  # Both systems mount the workspace, so no hard link reaches it from the rest of the container.
  mkdir -p "$pipeline/mounts"/{workspace,github/home}
  start_container "${release_of_image[$image]}" --rm --timeout "$(jq '.minutes * 60' <<<"$1")" --workdir "$workspace" \
    --volume "$pipeline/mounts/workspace:$workspace" --volume "$pipeline/mounts/github:/github" \
    --volume "$server:/srv/git:ro" --volume "$server/gitconfig:/etc/gitconfig:ro" "${variables[@]}" "${options[@]}" &&
    copy_micromamba
}

run_steps() { # JOB
  local steps step arguments action code=0
  read_list steps "$1" '.steps[]'
  for step in "${steps[@]}"; do
    if ((code)) && [[ $(jq .always <<<"$step") == false ]]; then continue; fi
    action=$(jq -r .action <<<"$step")
    read_list arguments "$step" '.arguments[]'
    read_env_options step_options "$step"
    echo "-- $action ${arguments[*]}"
    "step_$action" "${arguments[@]}" || [[ $(jq .may_fail <<<"$step") == true ]] || code=1
  done
  return "$code"
}

# run_job JOB: writes $pipeline/NAME.log, and appends a line to $pipeline/jobs.tsv: name, seconds, CPU seconds, peak megabytes.
run_job() {
  local name workspace sampler cpu_ns step_options=() start code=0
  name=$(jq -r .name <<<"$1") workspace=$(jq -r .workspace <<<"$1")
  start_job_container "$1" >"$pipeline/$name.log" 2>&1 || return
  start=$SECONDS
  sample_disk_use >>"$pipeline/$name.disk" &
  sampler=$!
  run_steps "$1" >>"$pipeline/$name.log" 2>&1 || code=1
  kill "$sampler" 2>/dev/null || true
  wait "$sampler" || true
  cpu_ns=$(podman stats --no-stream --format '{{.CPUNano}}' "$container") || cpu_ns=0
  print_disk_use >>"$pipeline/$name.disk" || true
  printf '%s\t%d\t%d\t%d\n' "$name" $((SECONDS - start)) $((cpu_ns / 1000000000)) "$(sort -n "$pipeline/$name.disk" | tail -n 1)" >>"$pipeline/jobs.tsv"
  remove_containers
  if [[ -s $pipeline/mounts/github/summary ]]; then mv "$pipeline/mounts/github/summary" "$pipeline/$name.summary"; fi
  rm -rf "$pipeline/mounts"
  return "$code"
}
