# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Fetches the kernel tree, and builds the kernels and images of a configuration. Each configuration is built once per night, so
# that all its results of that night are for the same kernel.

# choose_kernel_source: sets kernel_source and default_kernel for the rows that do not name their own.
choose_kernel_source() {
  kernel_source=${KERNEL_SRC:-} default_kernel=stock
  kernel_source=${kernel_source/#\~\//${HOME:-}/}
  if [[ -n $kernel_git ]]; then
    kernel_source=$nights/linux default_kernel=lab
    if [[ ! -e $kernel_source/.git/o2lab-nightly && -n $(ls -A "$kernel_source" 2>/dev/null) ]]; then
      die 2 "$kernel_source: --git would overwrite this directory, which o2lab-nightly did not create: choose another --dir"
    fi
  elif [[ -e $kernel_source ]]; then
    kernel_source=$(realpath "$kernel_source") default_kernel=lab
  elif [[ -z $kernel_source ]]; then
    kernel_source=$(sed -n 's/^default_version=//p' "$repository/kernel-config/lib/common.sh")@latest
  fi
  if [[ -n ${KERNEL_CONFIG:-} ]]; then default_kernel=custom; fi
  default_kernel=${KERNEL:-$default_kernel}
  if [[ $default_kernel == */* && -e $default_kernel ]]; then default_kernel=$(realpath "$default_kernel"); fi
}

# fetch_tree: checks out the newest commit of --git. The branch may have been rebased, as linux-next is every day.
fetch_tree() {
  local url=${kernel_git%%#*} branch=HEAD tree=$nights/linux log=$night/fetch.log cause
  if [[ $kernel_git == *#?* ]]; then branch=${kernel_git#*#}; fi
  if [[ -e $url ]]; then url=$(realpath "$url"); fi
  echo "== fetching $branch"
  # A git process that was killed leaves these behind. The lock of this script shows that none is running.
  rm -f "$tree"/.git/{index,shallow}.lock
  install -D -m 644 /dev/null "$tree/.git/o2lab-nightly"
  git -c init.defaultBranch=main init -q "$tree"
  run_script env GIT_TERMINAL_PROMPT=0 git -C "$tree" fetch -q --depth 1 --no-tags -- "$url" "$branch" >"$log" 2>&1
  has_time || return 0
  if ((code != 0)); then
    cause=$(grep -m 1 . "$log") || true
    record_problem "$directory/problem" 3 "cannot fetch the tree of --git: $cause"
    return
  fi
  git -C "$tree" -c core.logAllRefUpdates=false checkout -q --force --detach FETCH_HEAD
  git -C "$tree" rev-parse --short=12 HEAD >"$night/commit"
}

# build_one WORD: builds one entry of the column builds, and sets code.
build_one() {
  local run_options
  case $1 in
    # Tables of earlier releases list the variants. These are now among the builds for the cases.
    variants) code=0 ;;
    'what the cases need')
      set_run_options
      run_script "$O2LAB" run --build-only "${run_options[@]}"
      ;;
    servers)
      # The servers are optional: without them, the cases Servers.* are skipped and report the reason.
      if ((EUID == 0)); then run_script env O2LAB_ROOT="$repository" make -C "$repository" servers RELEASE=; fi
      ln -sfn "$repository"/build/{servers,packages} "$O2LAB" "$root/build/"
      code=0
      ;;
    *) run_script "$O2LAB" build "${1#image:}" ;;
  esac
}

# build_all: sets code, and build_error if a build failed. Stops at the deadline; the next build reuses the compiled objects.
build_all() {
  local word log=$directory/build.log words=("$kernel" image:default "${builds[@]:1}")
  if [[ $kind == cases ]]; then words+=('what the cases need'); fi
  for word in "${words[@]}"; do
    echo "== $name: building $word"
    build_one "$word" >>"$log" 2>&1
    has_time || code=124
    if ((code != 0)); then
      build_error=$({ grep -E '^o2lab:' "$log" || cat "$log"; } | tail -n 1)
      build_error="cannot build $word: ${build_error#o2lab: } (log: $log)"
      return
    fi
    # The link in build/kernel has another name if the kernel is given as a path or a version.
    if [[ $word == "$kernel" ]]; then ln -sfn "$(tail -n 1 "$log")" "$root/build/main-kernel"; fi
  done
}

is_built() { [[ -s $directory/built && (-e $root/build/main-kernel || -e $root/build/kernel/$kernel) && -e $root/build/image/default ]]; }

build_configuration() {
  local build_error source
  if is_built; then return; fi
  make_root "$root"
  rm -f "$directory/build.log"
  [[ -e $directory/uses-recorded-version ]] || rm -f "$directory/problem"
  source=$(value_in_row KERNEL_SRC)
  if [[ -n $kernel_git && $source == "$kernel_source" ]]; then
    # A commit that does not build is fetched again, because it may have been fixed since.
    if is_main || [[ ! -s $night/commit ]]; then fetch_tree; fi
    if [[ ! -s $night/commit ]] || ! has_time; then return; fi
  fi
  build_all
  if ((code != 0)) && has_time && [[ $source == *@latest && $build_error != 'cannot build image:'* ]]; then
    echo "Debian's newest kernel is replaced by the recorded version: $build_error" >"$directory/problem"
    touch "$directory/uses-recorded-version"
    variables=("${variables[@]%@latest}")
    build_all
  fi
  has_time || return 0
  if ((code != 0)); then
    rm -f "$directory/uses-recorded-version"
    record_problem "$directory/problem" $((code == 2 ? 2 : 3)) "$build_error"
    return
  fi
  describe_kernel "$source" >"$directory/built"
}

describe_kernel() { # SOURCE
  local commit=''
  if [[ -n $kernel_git && $1 == "$kernel_source" ]]; then commit=" $(<"$night/commit")"; fi
  echo "$kernel $(jq -r .source.version "$root/build/main-kernel/build.json")$commit"
}
