# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of the mails that `make posting` writes. Sourced by test.sh.

add_mail_header() { # PATCH
  sed -i "1i From: Us <us@example.invalid>\nSubject: [PATCH] ocfs2: ${1##*/}\n\n# why\n\nSigned-off-by: Us <us@example.invalid>\n---" "$1"
}

add_mailed_fix() { # NAME LINE OPTIONS
  add_fix "$@"
  add_mail_header "$repo/kernel-config/fixes/$1"
}

# Creates a repository with two fixes in one group, and a series of one patch.
new_posting_repo() { # NAME
  local config patch
  new_repo "$1"
  config=$repo/kernel-config
  two_fixes
  for patch in "$config"/{fixes,patches}/*.patch; do add_mail_header "$patch"; done
  mkdir -p "$config/posting/groups"
  cp "$here"/posting/*.{sh,jq} "$config/posting/"
  cp -r "$here/check-fixes" "$config/"
  printf '%s\n' '01-a.patch group=two bug=a-bug' '02-b.patch group=two # too rare' >"$config/fixes/series"
  printf 'Subject: this & that\n\nCover.\n' >"$config/posting/groups/01-two.txt"
  printf 'Subject: one\nPrefix: RFC\n\nAlone.\n' >"$config/posting/groups/02-series.txt"
  printf '%s\n' 'print "a remark\n"; exit 1;' >"$tree/scripts/checkpatch.pl"
  printf '%s\n' 'print "a maintainer\n"; print "a list\n" unless grep /^--nol/, @ARGV;' >"$tree/scripts/get_maintainer.pl"
}

post() { # FROM
  code=0
  out=$(env -u RESULTS -u POSTING O2LAB="$REAL_O2LAB" XDG_CACHE_HOME="$repo/cache" KERNEL_SRC="$tree" FROM="$1" "$repo/kernel-config/posting/write.sh" 2>&1 </dev/null) || code=$?
}

expect_evidence() { # TEXT
  out=$(cat "$repo"/build/posting/01-two/0000-* | tr -s '\n ' ' ')
  expect_output "$1"
}

stored_repro() { # RUN CHECKSUM
  mkdir -p "$repo/results/$1"
  jq -n --arg sha256 "$2" '{bug: "a-bug", bad: {shown: 2, clean: 1, other_failures: 0},
    good: {release: "6.1.9", flavour: "stock", shown: 0, clean: 2, other_failures: 1, patches: [{$sha256}]}}' >"$repo/results/$1/reproduction.json"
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
  expect_output '[PATCH 1/2] ocfs2: 01-a.patch'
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
  out=$(cat "$repo"/build/posting/01-two/*)
  expect_output '[PATCH 1/2] ocfs2: 01-a.patch'
}

test_posting_addresses_security_fixes_privately() {
  new_posting_repo posting_security
  local mails=$repo/build/posting groups=$repo/kernel-config/posting/groups group
  sed -i '1a Security: Users can read deleted data.' "$groups"/*.txt
  printf 'Subject: harmless\n\nSecurity: not a header field.\n' >"$groups/03-public.txt"
  add_mailed_fix 03-c.patch 30 'group=public upstream=hold'
  post 'Ann Other <ann@example.invalid>'
  expect_code 0
  expect_same 'marked groups on the terminal' "$(count_of 'for security@kernel.org first')" 2
  out=$(<"$mails/index.txt")
  expect_same 'marked groups in the index' "$(count_of 'SECURITY, for security@kernel.org first: Users can read deleted data.')" 2
  expect_output '--suppress-cc=all'
  for group in 01-two 02-series; do
    expect_same 'first recipients' "$(<"$mails/$group/recipients.txt")" $'security@kernel.org\na maintainer'
    expect_same 'later recipients' "$(<"$mails/$group/recipients-after-disclosure.txt")" $'a maintainer\na list'
    expect_same 'mails without the address' "$(grep -L '^To: security@kernel.org' "$mails/$group"/*.patch || true)" ''
    out=$(cat "$mails/$group"/*.patch)
    expect_output 'Security impact: Users can read deleted data.'
  done
  expect_same 'first line of the cover letter' "$(sed '1,/^$/d' "$mails"/01-two/0000-* | sed -n 1p)" 'Security impact: Users can read deleted data.'
  out=$(cat "$mails"/03-hold-public/*)
  expect_output 'a list'
  expect_same 'mentions in a public group' "$(count_of security@kernel.org)" 0
}

test_posting_rejects_a_malformed_security_field() {
  new_posting_repo posting_security_field
  local field
  for field in 'Security:' 'security: a leak' 'Security:a leak'; do
    printf 'Subject: leak\n%s\n\nCover.\n' "$field" >"$repo/kernel-config/posting/groups/01-two.txt"
    post 'Ann Other <ann@example.invalid>'
    expect_code 2
    expect_output "01-two.txt: malformed header field '$field'"
    expect_same 'output directories' "$(compgen -G "$repo/build/posting*" || true)" ''
  done
}

test_posting_expects_no_fixes_tag_of_an_optimization() {
  new_posting_repo posting_optimization
  sed -i 's/^Signed-off-by: /Cc: <stable+noautosel@kernel.org> # optimization\n&/' "$repo/kernel-config/fixes/01-a.patch"
  post 'Ann Other <ann@example.invalid>'
  expect_code 0
  out=$(cat "$repo/build/posting/01-two/evidence.txt")
  expect_same 'remarks on a missing tag' "$(count_of 'No Fixes: tag')" 1
}

test_posting_quotes_runs_of_the_same_patch_only() {
  new_posting_repo posting_evidence
  local sum
  sum=$(sha256sum <"$repo/kernel-config/fixes/01-a.patch")
  stored_repro 1 'of an older text'
  post 'Ann Other <ann@example.invalid>'
  out=$(cat "$repo"/build/posting/01-two/0000-*)
  expect_output 'We have no recorded test of this version of the patch.'
  expect_output 'Reproducer: cases/bugs/a-bug in o2lab'
  out=$(<"$repo/build/posting/index.txt")
  expect_output 'before sending, run: o2lab repro a-bug --baseline'
  stored_repro 2 "${sum%% *}"
  stored_repro 3 "${sum%% *}"
  ln -s 3 "$repo/results/latest"
  echo '{"bug":' >"$repo/results/1/reproduction.json"
  post 'Ann Other <ann@example.invalid>'
  expect_evidence 'On Linux 6.1.9, the bug reproduced in 4 of 6 runs without the fix, and the test passed in 4 of 6 runs with the fix.'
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
  expect_evidence 'in 1 of 3 runs of the unpatched kernel (1 failed in another way), and the test passed in 1 of 1 run with the fix.'
}

test_posting_quotes_the_recorded_check() {
  new_posting_repo posting_record
  echo "01 $(current_hash 01) passed 2026-01-01 not-a-bug: 6.1 9/9 > 0/9; a-bug: 6.1 ? > 0/1, 6.6 1/3! > 0/3, 6.12 2/2* > 0/2, 7.3 ? > 0/1" \
    >>"$repo/kernel-config/check-fixes/passed"
  BUGS_URL=bugs post 'Ann Other <ann@example.invalid>'
  expect_code 2
  BUGS_URL=https://example.invalid/bugs/ post 'Ann Other <ann@example.invalid>'
  expect_evidence '01-a.patch On Linux 6.12, the bug reproduced in 2 of 2 runs without the fix, and the test passed in 2 of 2 runs with the fix.'
  expect_evidence 'On Linux 6.6, the bug reproduced in 1 of 3 runs of the unpatched kernel (some failed in another way)'
  expect_evidence 'On each of Linux 6.1 and 7.3, the test passed in 1 of 1 run with the fix, and has no result without it.'
  expect_evidence 'Reproducer: https://example.invalid/bugs/a-bug'
}

test_posting_sends_no_rfc_to_stable() {
  new_posting_repo posting_rfc
  sed -i 's/^Signed-off-by: /Cc: stable@vger.kernel.org\n&/' "$repo"/kernel-config/{fixes,patches}/*.patch
  post 'Ann Other <ann@example.invalid>'
  expect_same 'the mails for stable' "$(cd "$repo/build/posting" && grep -rl '^Cc: stable' | cut -d/ -f1 | paste -sd' ')" '01-two 01-two'
}

test_posting_order_and_prerequisites() {
  new_posting_repo posting_order
  add_mailed_fix 03-c.patch 30 'upstream=hold'
  add_mailed_fix 04-d.patch 38 'upstream=first'
  # The context of the next fix has the line that 03 changes, and the last fix changes the line beside it.
  sed -i 's/line 30$/& fixed/' "$tree/fs/ocfs2/super.c"
  add_mailed_fix 05-e.patch 27 'needs=01'
  sed -i 's/line 27$/& fixed/' "$tree/fs/ocfs2/super.c"
  add_mailed_fix 06-f.patch 31 ''
  sed -i 's/ fixed$//' "$tree/fs/ocfs2/super.c"
  post 'Ann Other <ann@example.invalid>'
  expect_code 3
  expect_output '06-f.patch conflicts in fs/ocfs2/super.c in the order of sending: add after='
  sed -i 's/^06.*/& after=03/' "$repo/kernel-config/fixes/series"
  post 'Ann Other <ann@example.invalid>'
  expect_code 0
  expect_same 'the order' "$(cd "$repo/build/posting" && echo [0-9]*)" '01-04 02-two 03-05 04-hold-03 05-06 06-series'
  out=$(<"$repo/build/posting/index.txt")
  expect_output $'05-e.patch\n  on top of: 01\n'
  expect_same 'the prerequisites of the series' "$(<"$repo/build/posting/06-series/prerequisites.txt")" ''
  expect_postings_apply "$repo/build/posting" "$tree"
}

# expect_postings_apply: all mails must apply with git am in the order of sending, and each posting on only its prerequisites.
# CHECK is called for each result, which is in $repo/git.
expect_postings_apply() { # POSTING_DIR SOURCE [CHECK]
  local dir mails prerequisites touched_files
  mkdir -p "$repo/git"
  touched_files=$(sed -n 's,^--- a/,,p' "$1"/*/*.patch | sort -u)
  tar -c -C "$2" --ignore-failed-read --warning=no-failed-read -T - <<<"$touched_files" | tar -x -C "$repo/git"
  git_here init -q
  git_here add -A
  git_here commit -q -m base
  git_here tag none
  mapfile -t mails < <(find "$1" -name '*.patch' ! -name '0000-*' | sort)
  if out=$(git_here am -q "${mails[@]}" 2>&1); then pass_check; else fail_check 'the mails do not apply in the order of sending'; fi
  "${3:-true}" 'all postings'
  for dir in "$1"/*/; do
    git_here am --quit 2>/dev/null || true
    git_here reset -q --hard none
    mapfile -t prerequisites <"$dir/prerequisites.txt"
    mapfile -t mails < <(find "$dir" -name '*.patch' ! -name '0000-*' | sort)
    if out=$(git_here am -q "${prerequisites[@]/#/$1/}" "${mails[@]}" 2>&1); then pass_check; else fail_check "$dir does not apply"; fi
    "${3:-true}" "${dir#"$1/"}"
    if grep -q 'Based on Linux [0-9]' "$dir"/*.patch; then pass_check; else fail_check "$dir names no base"; fi
  done
}

test_every_fix_has_its_options() {
  name=every_fix_has_its_options out=
  local line bug group
  while read -r line; do
    if [[ "$line " == *' set='*' '* && $line == *' upstream='* ]]; then pass_check; else fail_check "fixes/series: add set= and upstream= to $line"; fi
    if [[ $line =~ \ bug=([^ ]+) ]]; then
      bug=${BASH_REMATCH[1]}
      [[ -f ${here%/*}/cases/bugs/$bug/bug.toml ]] || fail_check "fixes/series names no bug of cases/bugs: $bug"
    else
      [[ $line == *' # '* ]] || fail_check "fixes/series: add bug=, or a comment that says why there is no reproducer, to $line"
    fi
  done < <(grep '^[0-9]' "$here/fixes/series")
  for group in "$here"/posting/groups/*.txt; do
    group=${group##*/[0-9][0-9]-} group=${group%.txt}
    [[ $group == series ]] || grep -qE " group=$group( |\$)" "$here/fixes/series" || fail_check "no fix has group=$group"
  done
}

# Prints the mail header and the changelog of a fix. A fix that only older kernels need has no file in fixes/ itself.
changelog_of_fix() { # NUMBER
  local files=("$here"/fixes/"$1"-*.patch "$here"/fixes/*/"$1"-*.patch) file
  for file in "${files[@]}"; do
    if [[ -s $file ]]; then sed '/^---$/q' "$file" && return; fi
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

test_fixes_that_expose_data_are_in_security_groups() {
  name=fixes_that_expose_data_are_in_security_groups out=
  local entry options
  while read -r entry options; do
    if [[ $(changelog_of_fix "${entry%%-*}" | tr '\n' ' ') != *"other users' "* ]]; then continue; fi
    if [[ $options =~ group=([^ ]+) ]] && grep -q '^Security: ' "$here"/posting/groups/??-"${BASH_REMATCH[1]}".txt; then
      pass_check
    else
      fail_check "$entry exposes other users' data, but is in no group with a Security: field"
    fi
  done < <(grep '^[0-9]' "$here/fixes/series")
}
