# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests that a patch and its variants for older kernels do not drift apart. Sourced by test.sh.

changed_lines_of() { LC_ALL=C awk -f "$here/check-fixes/changed_lines.awk" "$1" | tr '\r' '\n'; } # PATCH

# print_variant_difference: prints the lines in which a variant differs from the text for the next newer kernel. The same edit in
# both leaves the output as it is.
print_variant_difference() { # VARIANT
  local newer=${1%/*/*}/${1##*/} own version best=0 text
  # shellcheck source=kernel-config/lib/series.sh
  . "$here/lib/series.sh"
  text=${1%/*}
  store_version_number own "${text##*/}"
  for text in "${1%/*/*}"/[0-9]*.[0-9]*/"${1##*/}"; do
    store_version_number version "${text#"${1%/*/*}/"}"
    if [[ -s $text ]] && ((version > own && (best == 0 || version < best))); then best=$version newer=$text; fi
  done
  if [[ -s $newer ]]; then diff <(changed_lines_of "$newer") <(changed_lines_of "$1") | grep '^[<>]' || true; fi
}

# report_drifted_variants: prints each difference that kernel-config/variant-differences does not record, and each unused record.
report_drifted_variants() ( # CHECKOUT
  cd "$1" || exit
  list=kernel-config/variant-differences
  declare -A recorded=()
  while read -r hash variant; do recorded[$variant]=$hash; done < <(grep '^[^#]' "$list")
  for variant in {kernel-config,cases/bugs}/*/[0-9]*.[0-9]*/*.patch; do
    if [[ ! -s $variant ]]; then continue; fi
    difference=$(print_variant_difference "$variant")
    if [[ -z $difference ]]; then continue; fi
    hash=$(sha256sum <<<"$difference" | cut -c1-12)
    if [[ ${recorded[$variant]:-} != "$hash" ]]; then
      printf '%s\n' "$variant (>) differs from the next newer text (<):" "$difference" \
        "Change all texts alike. If that kernel needs the difference, record it in $list:" "$hash $variant"
    fi
    unset 'recorded[$variant]'
  done
  for variant in "${!recorded[@]}"; do echo "$variant no longer differs: remove its line from $list"; done
)

test_patch_variants_have_not_drifted() {
  name=patch_variants_have_not_drifted
  out=$(report_drifted_variants "${here%/*}")
  if [[ -z $out ]]; then pass_check; else fail_check 'a patch and its variant have drifted apart'; fi
}

test_patch_variants_drift_if_only_one_is_edited() {
  new_repo variant_drift
  local fixes=$repo/kernel-config/fixes list=$repo/kernel-config/variant-differences text
  add_fix 01-a.patch '\(5\|25\)'
  mkdir "$fixes"/6.{1,12}
  sed 's/^@@ -2,/@@ -3,/' "$fixes/01-a.patch" >"$fixes/6.12/01-a.patch"
  sed '0,/fixed$/s//old interface/' "$fixes/01-a.patch" >"$fixes/6.1/01-a.patch"
  : >"$list"
  out=$(report_drifted_variants "$repo")
  expect_output 'old interface'
  tail -n1 <<<"$out" >"$list"
  expect_same 'the report of a recorded difference' "$(report_drifted_variants "$repo")" ''
  for text in .:6.12 6.12:6.1 6.1:; do
    sed -i '/line 25$/,$s/fixed$/improved/' "$fixes/${text%:*}/01-a.patch"
    out=$(report_drifted_variants "$repo")
    expect_same "the variants that lack the edit of ${text%:*}" "$(sed -n 's,.*/\(.*\)/01-a.patch (>).*,\1,p' <<<"$out")" "${text#*:}"
  done
  rm "$fixes/6.1/01-a.patch"
  out=$(report_drifted_variants "$repo")
  expect_output 'no longer differs'
}

test_patch_variants_have_the_same_changelog() {
  name=patch_variants_have_the_same_changelog
  local variant newest
  for variant in "$here"/{fixes,patches}/*/*.patch; do
    newest=${variant%/*/*}/${variant##*/}
    if [[ ! -f $newest || ! -s $variant ]]; then continue; fi
    if out=$(diff <(sed -n '/^---$/q; /^Subject: /,$p' "$newest") <(sed -n '/^---$/q; /^Subject: /,$p' "$variant")); then
      pass_check
    else
      fail_check "${variant#"$here/"} has a different changelog"
    fi
  done
}
