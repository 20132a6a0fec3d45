# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Decides which cluster file systems a kernel from source gets. Either OCFS2 or GFS2 is enough.

is_module() { grep -qx "CONFIG_$2=m" "$1/.config"; } # OBJ OPTION
is_enterprise_linux() { [[ -f $1/Makefile.rhelver ]]; } # SRC

list_file_system_modules() { # OBJ
  if is_module "$1" OCFS2_FS; then echo fs/ocfs2/ocfs2.ko; fi
  if is_module "$1" GFS2_FS; then echo fs/gfs2/gfs2.ko; fi
}

# Enterprise Linux does not ship OCFS2, and does not adapt fs/ocfs2 to its backports. In any other source, and after a user's patch
# to fs/ocfs2, a compile error is a finding that must not turn into skipped cases.
may_omit_ocfs2() { # BUILD
  local -n build=$1
  is_enterprise_linux "${build[src]}" && [[ -d ${build[src]}/fs/ocfs2 ]] && ! user_patches_touch "${build[series]}" fs/ocfs2/
}

# Prints the inputs of select_file_systems other than the configuration.
print_file_system_inputs() { # BUILD
  local -n build=$1
  may_omit_ocfs2 "$1" || return 0
  find "${build[src]}/fs/ocfs2" -type f -print0 | LC_ALL=C sort -z | xargs -0 cat
  print_user_patches "${build[series]}"
}

omit_ocfs2_unless_it_compiles() { # BUILD
  local -n build=$1
  local log=${build[work]}/log/ocfs2.log
  if run_with_log "$log" kernel_make "$1" fs/ocfs2/; then
    : >"${build[work]}/ocfs2.compiled"
    return
  fi
  if shows_host_error || ! grep_tool_output -q '\*\*\* .*fs/ocfs2'; then die_after_build_failure "$log" 'compiling failed' "${build[src]}"; fi
  notice "warning: OCFS2 does not compile in this source, so its cases are skipped; use --stack dlm --fs gfs2: $(tool_error "${build[src]}") (log $log)"
  sed -i 's/^CONFIG_OCFS2_FS=m$/# CONFIG_OCFS2_FS is not set/' "${build[obj]}/.config"
  complete_config "$1"
}

# Turns OCFS2 off in .config if it may be omitted and does not compile. Exits if no file system is left.
select_file_systems() { # BUILD
  local -n build=$1
  local -n source=${build[source]}
  # Once OCFS2 has compiled in this work directory, an error comes from the user's change.
  if [[ ! -f ${build[work]}/ocfs2.compiled ]] && is_module "${build[obj]}" OCFS2_FS && may_omit_ocfs2 "$1"; then omit_ocfs2_unless_it_compiles "$1"; fi
  [[ -n $(list_file_system_modules "${build[obj]}") ]] ||
    die 4 "${source[path]}: neither CONFIG_OCFS2_FS=m nor CONFIG_GFS2_FS=m takes effect: use a source with one of these file systems"
}
