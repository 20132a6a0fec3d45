# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Builds the test module o2probe (kernel-config/probe) out of tree against the new kernel, and installs it into the modules image
# as lib/modules/RELEASE/extra/o2probe.ko.

list_probe_sources() {
  find "$here/probe" -type f | LC_ALL=C sort
}

# A change that breaks the module must not turn into skipped cases. A tree that the user has built has no series.
is_probe_required() { # BUILD
  local -n build=$1
  local -n source=${build[source]}
  [[ ${source[kind]} == debian || -n ${O2LAB_CI:-} ]] || { [[ -n ${build[series]} ]] && user_patches_touch "${build[series]}" fs/ocfs2/cluster/; }
}

# probe_build BUILD MAKE...: builds probe/o2probe.ko in the work directory. MAKE is the command that runs the kernel's make for this
# flavour. Only a few cases need the module, so a user's kernel may lack it.
probe_build() {
  local -n build=$1
  local work=${build[work]}
  local log=$work/log/probe.log file
  if [[ ! -d $here/probe ]]; then return; fi
  # Always rebuild: the o2cb headers decide which features the module has, and make does not notice when they change.
  rm -rf "$work/probe"
  mkdir -p "$work/probe"
  while IFS= read -r file; do cp "$file" "$work/probe/"; done < <(list_probe_sources)
  if run_with_log "$log" "${@:2}" M="$work/probe" W=1 modules </dev/null; then return; fi
  if is_probe_required "$1" || shows_host_error; then die_after_build_failure "$log" 'building the probe module failed' "${build[src]}"; fi
  rm -rf "$work/probe"
  notice "warning: the test module o2probe does not compile for this tree, so its cases are skipped: $(tool_error "${build[src]}")"
}

# probe_install: installs the stripped module into MODS/lib/modules, which becomes the modules image, and the module with symbols
# into DIR/modules.
probe_install() { # MODS DIR WORK RELEASE
  local work=$3 release=$4
  if [[ ! -f $work/probe/o2probe.ko ]]; then return; fi
  mkdir -p "$1/lib/modules/$release/extra" "$2/modules/extra"
  strip --strip-debug -o "$1/lib/modules/$release/extra/o2probe.ko" "$work/probe/o2probe.ko"
  cp "$work/probe/o2probe.ko" "$2/modules/extra/"
  index_modules "$1" "$release"
}
