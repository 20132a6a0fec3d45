# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Runs the kernel's make out of tree and through ccache. The host name and the build time are kept out of the kernel.

set_compile_environment() { # WORK
  export CCACHE_DIR=${O2LAB_CCACHE_DIR:-$cache_root/ccache}
  # ccache makes paths below the work tree relative, so that all work trees, flavours and home directories share cache entries.
  export CCACHE_BASEDIR=$1 CCACHE_NOHASHDIR=1
  export CCACHE_COMPILERCHECK=content
  # Skips the preprocessor run after a cache miss, which takes 15 to 25 % of an object's compile time. ccache then hashes the
  # headers after the compiler has read them. That is safe here, because nobody edits the work copy.
  export CCACHE_DEPEND=true
  export KBUILD_BUILD_TIMESTAMP='Thu Jan  1 00:00:00 UTC 1970'
  export KBUILD_BUILD_VERSION=1 KBUILD_BUILD_USER=o2lab KBUILD_BUILD_HOST=o2lab
  export LC_ALL=C
}

job_count() { printf '%s' "${JOBS:-$(nproc)}"; }

# run_in_clean_env COMMAND...: runs COMMAND with only the environment variables that locate tools and their caches. kbuild reads
# many other variables (KCONFIG_CONFIG, LLVM, W, CONFIG_X), and those are not part of a build's cache key.
run_in_clean_env() {
  local name kept=()
  for name in $(compgen -e); do
    case $name in
      CCACHE_CC | CCACHE_COMPILER | CCACHE_PATH) ;;
      PATH | HOME | TMPDIR | LC_ALL | LD_LIBRARY_PATH | PKG_CONFIG_PATH | XDG_* | CCACHE_* | DISTCC_* | ICECC_* | KBUILD_BUILD_*)
        kept+=("$name=${!name}")
        ;;
    esac
  done
  env -i "${kept[@]}" "$@"
}

# The objects of vmlinux that are compiled with debug information. They define the types that crash(8) needs to read a memory dump
# (tasks, run queues, pages and slabs, modules, timers, the log, mounts), and the types of configfs, block and network state. The
# generated code does not change. With these 88 of about 1,500 objects, vmlinux.debug has 37 MB instead of 21 MB. A name applies
# to the object of that name in every directory. Do not list an object whose CFLAGS a kernel Makefile sets: they would be
# overridden.
debug_info_objects="fork exit signal pid workqueue kthread fair build_policy build_utility printk main irqdesc manage timekeeping timer
  hrtimer tree mutex rwsem slub slab_common page_alloc vmalloc memory mmap filemap dcache inode namespace file_table super buffer
  blk-core blk-mq genhd dev sock tcp af_inet neighbour xarray radix-tree idr process_64 traps setup dir item virtio_blk ksysfs
  crash_core bdev class bus dumpstack_64 cpu_entry_area ptrace kcore binfmt_elf irq_64 maple_tree"

kernel_make() { # BUILD ARGUMENT...
  local -n build=$1
  local obj=${build[obj]} typed=() object
  for object in $debug_info_objects; do typed+=("CFLAGS_$object.o=-g -fdebug-prefix-map=$obj=."); done
  # ccache passes paths with ../src to the compiler. Without the prefix map, every WARN would show that prefix in its file name.
  # Modules get debug information, so that an oops can be decoded to file and line. Most of vmlinux has only symbols, because
  # debug information for that much code would make the build slow.
  run_in_clean_env make -C "${build[src]}" O="$obj" -j"$(job_count)" CC="ccache $kernel_gcc" HOSTCC="ccache $kernel_gcc" \
    KCFLAGS='-fmacro-prefix-map=../src/= -fdebug-prefix-map=../src/=' CFLAGS_MODULE="-g -fdebug-prefix-map=$obj=. ${build[module_flags]}" \
    "${typed[@]}" "${@:2}" </dev/null
}

# run_with_progress LOG TEXT COMMAND...: like run_with_log, for a COMMAND that runs the kernel's make.
run_with_progress() {
  { tool_output=$("${@:3}" 2>&1 | tee "$1" 2>&1 | show_make_progress "$2" 3>&1 >&4); } 4>&1
}

count_make_steps() { grep_tool_output -c '^  [A-Z]' || true; }

# show_make_progress TEXT: copies make's output to descriptor 3 and shows the number of build steps, followed by TEXT. A terminal
# gets a live counter; any other output gets one line per minute.
show_make_progress() {
  local line steps=0 shown=0 next=60000 elapsed
  while IFS= read -r line; do
    printf '%s\n' "$line" >&3
    [[ $line == "  "[A-Z]* ]] || continue
    steps=$((steps + 1))
    elapsed=$(($(now_ms) - stage_start))
    if [[ -t 1 ]]; then
      if ((elapsed - shown >= 200)); then
        shown=$elapsed
        printf '\r\033[Kkernel %s: %s %d%s, %s s' "$stage_label" "$stage_name" "$steps" "$1" "$(format_ms_as_seconds "$elapsed")"
      fi
    elif ((elapsed >= next)); then
      next=$((next + 60000))
      printf 'kernel %s: %s %d%s, %s s\n' "$stage_label" "$stage_name" "$steps" "$1" "$(format_ms_as_seconds "$elapsed")"
    fi
  done
}

# Prints how long the compilation of a whole kernel takes. The time grows with the number of enabled options: from 0.8 CPU seconds
# for each on a fast host, to 2.5 on a slow host or with KASAN.
announce_full_build() { # FLAVOUR OBJ
  local options jobs
  jobs=$(job_count)
  options=$(grep -c '=[ym]$' "$2/.config")
  notice "$1: compiling a whole kernel, once: $((options * 8 / 600 / jobs + 1)) to $((options * 25 / 600 / jobs + 2)) minutes with $jobs CPUs, unless ccache has the objects"
}

compile_kernel_and_modules() { # BUILD
  local -n build=$1
  local work=${build[work]} obj=${build[obj]}
  local log=$work/log/compile.log expected=2000 steps targets=(vmlinux modules)
  require_tool ccache ccache
  if [[ -f $work/steps.full ]]; then expected=$(<"$work/steps.full"); fi
  expected=" of about $expected"
  # The number of steps of an incremental build is not known in advance.
  if [[ -f $work/compiled ]]; then expected=; else announce_full_build "${build[flavour]}" "$obj"; fi
  # A build with only some of the patches compiles only the modules, and reuses the vmlinux that was built with all patches.
  if [[ -n ${build[vmlinux_from]} ]]; then targets=(modules); elif is_kasan "$obj"; then targets+=(bzImage); fi
  stage_begin compile
  run_with_progress "$log" "$expected" kernel_make "$1" "${targets[@]}" || handle_compile_failure "$1" "$log"
  steps=$(count_make_steps)
  if [[ ! -f $work/compiled ]]; then printf '%d' "$steps" >"$work/steps.full"; fi
  : >"$work/compiled"
  if is_module "$obj" OCFS2_FS && may_omit_ocfs2 "$1"; then : >"$work/ocfs2.compiled"; fi
  stage_end "$steps steps"
}

# A kernel with KASAN does not boot as a PVH vmlinux, and its shadow memory takes an eighth of the RAM.
is_kasan() { grep -qx CONFIG_KASAN=y "$1/.config"; } # OBJ

# die_after_build_failure LOG TEXT SRC: exits after a failed build step, whose output is in tool_output. The exit code blames the
# source (4), unless the output shows that the host ran out of disk space or memory, or had an I/O error (3).
die_after_build_failure() {
  local code=4
  if shows_host_error; then code=3; fi
  die "$code" "$2: $(tool_error "$3") (log $1)"
}
