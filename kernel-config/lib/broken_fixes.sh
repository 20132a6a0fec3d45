# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# With FIXES=usable, a fix that applies to a source but does not compile there is left out. The fix is found by a bisection that
# compiles only the object that has failed. The line of the error would not do: a fix can also break a caller that it does not touch.

# handle_compile_failure BUILD LOG: does not return. The output of make is in tool_output.
handle_compile_failure() {
  local -n build=$1
  local -n series=${build[series]}
  local output=$tool_output BrokenFix=''
  # Only the build of all fixes may drop one. Other builds share its vmlinux, or test a patch on exactly these fixes.
  if wants_usable_fixes "${build[series]}" && [[ ${series[fixes_end]} != 0 && ${build[mode]} != whole && -z ${build[vmlinux_from]} ]] &&
    ! shows_host_error; then
    find_broken_fix BrokenFix "$1"
  fi
  tool_output=$output
  if [[ -z $BrokenFix ]]; then die_after_build_failure "$2" 'compiling failed' "${build[src]}"; fi
  printf '%s\n' "$BrokenFix" >>"${series[broken_file]}"
  notice "fix ${BrokenFix%%$'\t'*} does not compile in this source: the build starts again without it"
  restart_build "${build[mode]}" "${build[series]}"
}

# find_broken_fix VARIABLE BUILD: sets VARIABLE to "NUMBER<TAB>REASON" for the first fix with which the build fails, unless it fails
# without them.
find_broken_fix() {
  local -n broken_fix=$1 build=$2
  local -n series=${build[series]}
  local object good=0 bad=${series[fixes_end]} middle error patches rest
  split_lines patches "${series[patches]}"
  rest=("${patches[@]:bad}")
  error=$(tool_error "${build[src]}")
  # An error of modpost has no object.
  object=$(grep_tool_output -m1 -oE '\*\*\* \[[^]]*: [^] ]+\.o\]') || true
  object=${object##* } object=${object%]}
  [[ ${build[flavour]} == stock || -z $object || $object =~ ^($module_dirs)/ ]] || return 0
  notice "compiling failed: searching for a fix that causes this"
  # A series that needs the fixes cannot be part of the search.
  if ! stage_patches "$2" "${rest[@]}"; then
    rest=()
    if compiles_with_first_fixes "$2" "$object" "$bad"; then return; fi
  fi
  compiles_with_first_fixes "$2" "$object" 0 "${rest[@]}" || return 0
  while ((bad - good > 1)); do
    middle=$(((good + bad) / 2))
    if compiles_with_first_fixes "$2" "$object" "$middle" "${rest[@]}"; then good=$middle; else bad=$middle error=$(tool_error "${build[src]}"); fi
  done
  broken_fix=$(fix_number "${patches[bad - 1]}")$'\t'"does not compile: ${error//$'\t'/ }"
}

# stage_patches BUILD PATCH...: applies the patches in the directory stage of the work directory. Fails if one does not apply.
stage_patches() {
  local -n build=$1
  local -n source=${build[source]}
  local patch
  copy_files_to_staging_dir "${source[pristine]}" "${build[work]}/stage" "${@:2}"
  for patch in "${@:2}"; do apply_if_clean "$patch" "${build[work]}/stage" || return 1; done
}

# compiles_with_first_fixes BUILD OBJECT COUNT PATCH...: adds the PATCHes if they apply. An empty OBJECT stands for all modules.
compiles_with_first_fixes() {
  local -n build=$1
  local -n source=${build[source]} series=${build[series]}
  local object=$2 work=${build[work]} command=(kernel_make "$1" "${2:-modules}") directory patches staged
  local log=$work/log/broken-fix.log
  split_lines patches "${series[patches]}"
  staged=("${patches[@]:0:$3}" "${@:4}")
  if ! stage_patches "$1" "${staged[@]}"; then
    staged=("${patches[@]:0:$3}")
    stage_patches "$1" "${staged[@]}" || die 3 "cannot apply the fixes in $work/stage"
  fi
  update_work_copy "${source[pristine]}" "$work" "${staged[@]}"
  if [[ ${build[flavour]} == stock ]]; then
    # Since Linux 6.13, make prints the object's path relative to the directory of the module.
    directory=${build[src]}/$(<"$work/module-dir")
    command=(stock_make "$1" M="$directory" "${object#"$directory/"}")
    if [[ -z $object ]]; then command=(build_stock_module_dirs "$1"); fi
  fi
  if run_with_log "$log" "${command[@]}"; then return 0; fi
  if shows_host_error; then die_after_build_failure "$log" 'compiling failed' "${build[src]}"; fi
  return 1
}

# restart_build MODE SERIES: the fixes are part of the cache key, so the script starts again. A pipe cannot be read twice, so the
# stored series replaces it.
restart_build() {
  local -n series=$2
  local arguments=()
  if [[ $1 != kernel ]]; then arguments=("--$1"); fi
  if is_pipe "${series[name]}"; then export SERIES=${series[file]}; fi
  exec "$here/build.sh" "${arguments[@]}" 9>&-
}
