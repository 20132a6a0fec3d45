# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of the mails that `make posting` writes. Sourced by test.sh.

# Creates a repository with two fixes in one group, and a series of one patch.
new_posting_repo() { # NAME
  local config patch
  new_repo "$1"
  config=$repo/kernel-config
  two_fixes
  for patch in "$config"/{fixes,patches}/*.patch; do
    sed -i "1i From: Us <us@example.invalid>\nSubject: [PATCH] ocfs2: ${patch##*/}\n\n# why\n\nSigned-off-by: Us <us@example.invalid>\n---" "$patch"
  done
  mkdir -p "$config/posting/groups"
  cp "$here"/posting/*.sh "$config/posting/"
  printf 'Subject: this & that\nState: ready\nLast: 01\nPatch: 01 a-bug\nPatch: 02 (too rare)\n\nCover.\n' >"$config/posting/groups/1-two.txt"
  printf 'Subject: one\nPrefix: RFC\nAfter: fixes\nPatch: series\n\nAlone.\n' >"$config/posting/groups/2-one.txt"
  printf '%s\n' 'print "a remark\n"; exit 1;' >"$tree/scripts/checkpatch.pl"
  printf '%s\n' 'print "a maintainer\n"; print "a list\n" unless grep /^--nol/, @ARGV;' >"$tree/scripts/get_maintainer.pl"
}

post() { # FROM
  code=0
  out=$(env -u RESULTS O2LAB="$REAL_O2LAB" XDG_CACHE_HOME="$repo/cache" KERNEL_SRC="$tree" FROM="$1" "$repo/kernel-config/posting/write.sh" 2>&1 </dev/null) || code=$?
}

stored_repro() { # RUN CHECKSUM
  mkdir -p "$repo/results/$1"
  jq -n --arg sha256 "$2" '{bug: "a-bug", bad: {shown: 2, clean: 1, other_failures: 0},
    good: {shown: 0, clean: 2, other_failures: 1, patches: [{$sha256}]}}' >"$repo/results/$1/reproduction.json"
}

test_posting() {
  new_posting_repo posting
  local from
  for from in '' ann@example.invalid; do
    post "$from"
    expect_code 2
    expect_output 'name the person who sends'
  done
  post 'Ann Other <ann@example.invalid>'
  expect_code 0
  out=$(cat "$repo"/build/posting/*/*)
  expect_output '[PATCH 0/2] this & that'
  expect_output '[PATCH 2/2] ocfs2: 01-a.patch'
  expect_output '[RFC] ocfs2: 0001-twenty.patch'
  expect_output 'Alone.'
  expect_output 'No reproducer (too rare).'
  expect_output 'No Fixes: tag'
  expect_same 'whole changelogs' "$(count_of '^# why')" 3
  expect_same 'sign-offs of the sender' "$(count_of '^Signed-off-by: Ann Other')" 3
  expect_same 'our address' "$(count_of us@example)" 0
  expect_same 'remarks of checkpatch' "$(count_of 'a remark')" 3
  expect_same 'lists of recipients' "$(count_of 'a list')" 2
}

test_posting_separates_a_fix_from_a_series_patch_with_its_number() {
  new_posting_repo posting_same_number
  local patches=$repo/kernel-config/patches
  mv "$patches"/{0001,01}-twenty.patch
  sed -i s/0001-twenty/01-twenty/ "$patches/series"
  post 'Ann Other <ann@example.invalid>'
  expect_code 0
  out=$(cat "$repo"/build/posting/1-two/*)
  expect_output '[PATCH 2/2] ocfs2: 01-a.patch'
}

test_posting_addresses_security_fixes_privately() {
  new_posting_repo posting_security
  local mails=$repo/build/posting groups=$repo/kernel-config/posting/groups group
  sed -i '1a Security: Users can read deleted data.' "$groups"/*.txt
  printf 'Subject: harmless\nPatch: 01 a-bug\n\nSecurity: not a header field.\n' >"$groups/3-public.txt"
  post 'Ann Other <ann@example.invalid>'
  expect_code 0
  expect_same 'marked groups on the terminal' "$(count_of 'for security@kernel.org first')" 2
  out=$(<"$mails/index.txt")
  expect_same 'marked groups in the index' "$(count_of 'SECURITY, for security@kernel.org first: Users can read deleted data.')" 2
  expect_output '--suppress-cc=all'
  for group in 1-two 2-one; do
    expect_same 'first recipients' "$(<"$mails/$group/recipients.txt")" $'security@kernel.org\na maintainer'
    expect_same 'later recipients' "$(<"$mails/$group/recipients-after-disclosure.txt")" $'a maintainer\na list'
    expect_same 'mails without the address' "$(grep -L '^To: security@kernel.org' "$mails/$group"/*.patch || true)" ''
    out=$(cat "$mails/$group"/*.patch)
    expect_output 'Security impact: Users can read deleted data.'
  done
  expect_same 'first line of the cover letter' "$(sed '1,/^$/d' "$mails"/1-two/0000-* | sed -n 1p)" 'Security impact: Users can read deleted data.'
  out=$(cat "$mails"/3-public/*)
  expect_output 'a list'
  expect_same 'mentions in a public group' "$(count_of security@kernel.org)" 0
}

test_posting_rejects_a_malformed_security_field() {
  new_posting_repo posting_security_field
  local field
  for field in 'Security:' 'security: a leak' 'Security:a leak'; do
    printf 'Subject: leak\n%s\nPatch: 01 a-bug\n\nCover.\n' "$field" >"$repo/kernel-config/posting/groups/1-two.txt"
    post 'Ann Other <ann@example.invalid>'
    expect_code 2
    expect_output "1-two.txt: malformed header field '$field'"
    expect_same 'output directories' "$(compgen -G "$repo/build/posting*" || true)" ''
  done
}

test_posting_expects_no_fixes_tag_of_an_optimization() {
  new_posting_repo posting_optimization
  sed -i 's/^Signed-off-by: /Cc: <stable+noautosel@kernel.org> # optimization\n&/' "$repo/kernel-config/fixes/01-a.patch"
  post 'Ann Other <ann@example.invalid>'
  expect_code 0
  out=$(cat "$repo/build/posting/1-two/evidence.txt")
  expect_same 'remarks on a missing tag' "$(count_of 'No Fixes: tag')" 1
}

test_posting_quotes_runs_of_the_same_patch_only() {
  new_posting_repo posting_evidence
  local sum
  sum=$(sha256sum <"$repo/kernel-config/fixes/01-a.patch")
  stored_repro 1 'of an older text'
  post 'Ann Other <ann@example.invalid>'
  out=$(cat "$repo"/build/posting/1-two/0000-*)
  expect_output 'No stored run with this version of the patch.'
  stored_repro 2 "${sum%% *}"
  stored_repro 3 "${sum%% *}"
  ln -s 3 "$repo/results/latest"
  echo '{"bug":' >"$repo/results/1/reproduction.json"
  post 'Ann Other <ann@example.invalid>'
  out=$(cat "$repo"/build/posting/1-two/0000-*)
  expect_output 'before: 4 of 6 runs show it'
  expect_output 'after:  0 of 6 runs show it, 2 failed otherwise'
}

stored_run() { # RUN KERNEL CHECKSUMS VERDICT KNOWN
  mkdir -p "$repo/results/$1" "$repo/cache/o2lab/kernel/stock-$1"
  jq -n --argjson sums "$3" '{release: "6.1.9", patches: [{sha256: $sums[]}]}' >"$repo/cache/o2lab/kernel/stock-$1/build.json"
  jq -n --arg hash "$1" --arg flavour "$2" --arg verdict "$4" --arg reason "$5" '{kernel: {$hash, $flavour},
    cases: [{suite: "Bug", name: "A", $flavour, $verdict, expected_failure: {$reason}}]}' >"$repo/results/$1/results.json"
}

test_posting_quotes_plain_runs() {
  new_posting_repo posting_runs
  local sum
  sum=$(sha256sum <"$repo/kernel-config/fixes/01-a.patch")
  mkdir -p "$repo/cases/bugs/a-bug"
  printf '%s\n' 'title = "t"' 'source = []' "case = 'Bug.A'" 'kernels = ["stock"]' 'symptom.verdict = "v"' 'bad = {}' \
    'expect = { rate = 1, one_run = "1 s" }' >"$repo/cases/bugs/a-bug/bug.toml"
  stored_run 1 stock@none '[]' fail 'title (cases/bugs/a-bug/bug.toml)'
  stored_run 2 stock@none '[]' fail ''
  stored_run 3 stock@none '[]' pass ''
  stored_run 4 stock '["of an older text"]' fail ''
  stored_run 5 stock "[\"${sum%% *}\"]" pass ''
  ln -s 5 "$repo/results/latest"
  post 'Ann Other <ann@example.invalid>'
  out=$(cat "$repo"/build/posting/1-two/0000-*)
  expect_output 'before: 1 of 3 runs show it, 1 failed otherwise'
  expect_output 'after:  0 of 1 runs fail'
}

test_every_fix_is_in_one_group() {
  name=every_fix_is_in_one_group out=
  local bug
  expect_same 'the fixes of posting/groups' "$(awk '/^Patch: [0-9]/ { print $2 }' "$here"/posting/groups/*.txt | sort | xargs)" \
    "$(grep -o '^[0-9]\+' "$here/fixes/series" | sort | xargs)"
  while read -r bug; do
    if [[ -f ${here%/*}/cases/bugs/$bug/bug.toml ]]; then pass_check; else fail_check "posting/groups names no bug of cases/bugs: $bug"; fi
  done < <(awk '/^Patch: [0-9]/ && $3 !~ /^\(/ { print $3 }' "$here"/posting/groups/*.txt)
}

# Prints the mail header and the changelog of a fix. A fix that only older kernels need has no file in fixes/ itself.
changelog_of_fix() { # NUMBER
  local files=("$here"/fixes/"$1"-*.patch "$here"/fixes/*/"$1"-*.patch) file
  for file in "${files[@]}"; do
    if [[ -f $file ]]; then sed '/^---$/q' "$file" && return; fi
  done
}

test_stable_tags_name_prerequisites() {
  name=stable_tags_name_prerequisites
  local number prerequisites prerequisite subject
  while read -r number prerequisites; do
    # A fix that is not meant for the stable kernels has no such tag.
    out=$(changelog_of_fix "$number" | grep '^Cc: <\?stable') || continue
    for prerequisite in ${prerequisites//,/ }; do
      subject=$(changelog_of_fix "$prerequisite" | git mailinfo /dev/null /dev/null | sed -n 's/^Subject: //p')
      if [[ -n $subject && $out == *"$subject"* ]]; then pass_check; else fail_check "no stable tag of $number names $prerequisite: $subject"; fi
    done
  done < <(sed -n 's/^\([0-9]*\)-.* needs=\([0-9,]*\).*/\1 \2/p' "$here/fixes/series")
}

# The DKMS package and the build know the prerequisites of a fix only from needs=.
test_stable_tags_are_listed_as_needs() {
  name=stable_tags_are_listed_as_needs
  local entry subject prerequisite
  local -A numbers=()
  while read -r entry _; do
    subject=$(changelog_of_fix "${entry%%-*}" | git mailinfo /dev/null /dev/null | sed -n 's/^Subject: //p')
    numbers[${subject:-$entry}]=${entry%%-*}
    while IFS= read -r subject; do
      prerequisite=${numbers[$subject]:-}
      if [[ -z $prerequisite ]]; then continue; fi
      # A prerequisite of a listed prerequisite need not be listed.
      if needs_fix "${entry%%-*}" "$prerequisite"; then pass_check; else fail_check "fixes/series: add needs=$prerequisite to $entry"; fi
    done < <(changelog_of_fix "${entry%%-*}" | sed -n 's/^Cc: <\?stable[^#]*# *//p')
  done < <(grep '^[0-9]' "$here/fixes/series")
}

needs_fix() { # NUMBER PREREQUISITE
  local number
  for number in $(sed -n "s/^$1-.* needs=\([0-9,]*\).*/\1/p" "$here/fixes/series" | tr , ' '); do
    if [[ $number == "$2" ]] || needs_fix "$number" "$2"; then return; fi
  done
  return 1
}

test_patch_variants_have_the_same_changelog() {
  name=patch_variants_have_the_same_changelog
  local variant newest
  for variant in "$here"/{fixes,patches}/*/*.patch; do
    newest=${variant%/*/*}/${variant##*/}
    if [[ ! -f $newest ]]; then continue; fi
    if out=$(diff <(sed -n '/^---$/q; /^Subject: /,$p' "$newest") <(sed -n '/^---$/q; /^Subject: /,$p' "$variant")); then
      pass_check
    else
      fail_check "${variant#"$here/"} has a different changelog"
    fi
  done
}

test_fixes_that_expose_data_are_in_security_groups() {
  name=fixes_that_expose_data_are_in_security_groups out=
  local group number
  for group in "$here"/posting/groups/*.txt; do
    while read -r number; do
      if [[ $(changelog_of_fix "$number" | tr '\n' ' ') != *"other users' "* ]]; then continue; fi
      if grep -q '^Security: ' "$group"; then pass_check; else fail_check "$number exposes other users' data, but ${group##*/} has no Security: field"; fi
    done < <(awk '/^Patch: [0-9]/ { print $2 }' "$group")
  done
}
