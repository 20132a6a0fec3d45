# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Decides which cluster file systems a kernel from source gets. Either OCFS2 or GFS2 is enough.

is_module() { grep -qx "CONFIG_$1=m" "$obj/.config"; } # OPTION

list_file_system_modules() {
  if is_module OCFS2_FS; then echo fs/ocfs2/ocfs2.ko; fi
  if is_module GFS2_FS; then echo fs/gfs2/gfs2.ko; fi
}

# Enterprise Linux does not ship OCFS2, and does not adapt fs/ocfs2 to its backports. In any other source, and after a user's patch
# to fs/ocfs2, a compile error is a finding that must not turn into skipped cases.
may_omit_ocfs2() {
  local patch
  [[ -f $src/Makefile.rhelver && -d $src/fs/ocfs2 ]] || return 1
  for patch in "${patches[@]}"; do
    [[ $patch == "$here"/fixes/* || $(touched_paths "$patch") != *fs/ocfs2/* ]] || return 1
  done
}

# Prints the inputs of select_file_systems other than the configuration.
print_file_system_inputs() {
  if may_omit_ocfs2; then find "$src/fs/ocfs2" -type f -print0 | LC_ALL=C sort -z | xargs -0 cat; fi
}

# Turns OCFS2 off in $obj/.config if it may be omitted and does not compile. Exits if no file system is left.
select_file_systems() {
  local log=$work/log/ocfs2.log error
  if is_module OCFS2_FS && may_omit_ocfs2 && ! kernel_make fs/ocfs2/ >"$log" 2>&1; then
    if shows_host_error "$log" || ! grep -q '\*\*\* .*fs/ocfs2' "$log"; then die_after_build_failure "$log" 'compiling failed'; fi
    error=$(first_log_error "$log")
    notice "warning: OCFS2 does not compile in this source, so its cases are skipped; use --stack dlm --fs gfs2: ${error#"$src/"} (log $log)"
    sed -i 's/^CONFIG_OCFS2_FS=m$/# CONFIG_OCFS2_FS is not set/' "$obj/.config"
    complete_config
  fi
  [[ -n $(list_file_system_modules) ]] ||
    die 4 "$source_path: neither CONFIG_OCFS2_FS=m nor CONFIG_GFS2_FS=m takes effect: use a source with one of these file systems"
}
