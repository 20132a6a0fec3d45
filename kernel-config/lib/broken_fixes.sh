# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# With FIXES=usable, a fix that applies to a source but does not compile there is left out. The fix is found by a bisection that
# compiles only the object that has failed. The line of the error would not do: a fix can also break a caller that it does not touch.

# handle_compile_failure LOG: does not return. The output of make is in tool_output.
handle_compile_failure() {
  local output=$tool_output broken_fix=''
  # Only the build of all fixes may drop one. Other builds share its vmlinux, or test a patch on exactly these fixes.
  if [[ ${FIXES:-} == usable && $fixes_end != 0 && $mode != whole && -z $vmlinux_from ]] && ! shows_host_error; then find_broken_fix; fi
  tool_output=$output
  if [[ -z $broken_fix ]]; then die_after_build_failure "$1" 'compiling failed'; fi
  printf '%s\n' "$broken_fix" >>"$broken_fixes_file"
  notice "fix ${broken_fix%%$'\t'*} does not compile in this source: the build starts again without it"
  restart_build
}

# find_broken_fix: sets broken_fix to "NUMBER<TAB>REASON" for the first fix with which the build fails, unless it fails without them.
find_broken_fix() {
  local object good=0 bad=$fixes_end middle error series=("${patches[@]:fixes_end}")
  error=$(tool_error)
  # An error of modpost has no object.
  object=$(grep_tool_output -m1 -oE '\*\*\* \[[^]]*: [^] ]+\.o\]') || true
  object=${object##* } object=${object%]}
  [[ $flavour == stock || -z $object || $object =~ ^($module_dirs)/ ]] || return 0
  notice "compiling failed: searching for a fix that causes this"
  # A series that needs the fixes cannot be part of the search.
  if ! stage_patches "${series[@]}"; then
    series=()
    if compiles_with_first_fixes "$bad"; then return; fi
  fi
  compiles_with_first_fixes 0 || return 0
  while ((bad - good > 1)); do
    middle=$(((good + bad) / 2))
    if compiles_with_first_fixes "$middle"; then good=$middle; else bad=$middle error=$(tool_error); fi
  done
  broken_fix=$(fix_number "${patches[bad - 1]}")$'\t'"does not compile: ${error//$'\t'/ }"
}

# stage_patches PATCH...: applies the patches in $work/stage. Fails if one does not apply.
stage_patches() {
  local patch
  copy_files_to_staging_dir "$work/stage" "$@"
  for patch; do apply_if_clean "$patch" "$work/stage" || return 1; done
}

# compiles_with_first_fixes COUNT: uses object and series[] of find_broken_fix.
compiles_with_first_fixes() {
  local log=$work/log/broken-fix.log command=(kernel_make "${object:-modules}") directory
  stage_patches "${patches[@]:0:$1}" "${series[@]}" || stage_patches "${patches[@]:0:$1}" || die 3 "cannot apply the fixes in $work/stage"
  update_work_copy "$work/stage"
  if [[ $flavour == stock ]]; then
    # Since Linux 6.13, make prints the object's path relative to the directory of the module.
    directory=$src/$(<"$work/module-dir")
    command=(stock_make M="$directory" "${object#"$directory/"}")
    if [[ -z $object ]]; then command=(build_stock_module_dirs); fi
  fi
  if run_with_log "$log" "${command[@]}"; then return 0; fi
  if shows_host_error; then die_after_build_failure "$log" 'compiling failed'; fi
  return 1
}

# The fixes are part of the cache key, so the script starts again. It passes on the variables that it has resolved, and a series
# that it has read from a pipe.
restart_build() {
  if [[ ${SERIES:-} == - || ${SERIES:-} == /dev/* || -p ${SERIES:-} ]]; then SERIES=$series_file; fi
  export KERNEL KERNEL_SRC KERNEL_LINK SERIES
  exec "$here/build.sh" "${build_arguments[@]}" 9>&-
}
