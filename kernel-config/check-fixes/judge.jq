# SPDX-License-Identifier: GPL-2.0-only
# Decides which runs are still missing, and whether each fix has passed. The input of each function is the model (model.sh) with
# the stored trials (trials.jq) under the key `trials`. The rules are described in lab/docs/dev/checking-fixes.md.

# $numbers and all fixes that they need, directly or not.
def with_prerequisites($numbers): .fixes as $fixes
  | $numbers | unique | until((. + [$fixes[.[]].needs[]?] | unique) == .; . + [$fixes[.[]].needs[]?] | unique);

def prerequisites($number): with_prerequisites([$number]) - [$number];

def versions_of($numbers): [.fixes[$numbers[]].sums // {} | keys[]] as $found | .versions | map(select(IN($found[])));

# The reasons why a bug can prove nothing about its fix. Such a bug is not run.
def setup_errors($bug): . as $model
  | ($bug.without[] | select($model.fixes[.] == null) | "omits \(.), which is not in fixes/series"),
    (select($bug.owners | length > 1)
      | "omits the unrelated fixes \($bug.owners | join(" ")): add needs= to fixes/series, or give each fix its own bug"),
    # The build refuses to omit a fix from a version that it does not apply to.
    ([.fixes[] | select($bug.versions - (.sums | keys) == []).number
        | select(. as $number | $model | any(prerequisites($number)[]; IN($bug.without[])))] - $bug.without
      | select(. != []) | "keeps fixes that need an omitted fix: add \(map(tojson) | join(", ")) to without in its bug.toml"),
    ($bug.other_differences[] | "has a [bad] and a [good] kernel that also differ in \(.): let them differ only in the fix"),
    if $bug.flavour == null then "runs only on the unpatched kernel: add \"patched\" to kernels in its bug.toml"
    else select($bug.flavour != "stock" and (.whole_kernels | not))
      | "needs the flavour \($bug.flavour), which means compiling a whole kernel for each version: allow that with --whole-kernels" end;

# Adds to each bug:
#   owners    the fixes that it tests. A fix that is omitted only because it needs another omitted fix is not an owner.
#   involved  the fixes that the kernel with the fix must have
#   key       changes with the bug's files and with each fix that is judged by this bug, which makes its stored trials void
def complete_model: . as $model
  | .bugs |= map(. as $bug
    | .owners = [.without[] | . as $number | select($model | any(prerequisites($number)[]; IN($bug.without[])) | not)])
  | [.bugs[].owners[]] as $all_owners
  | .bugs |= map(.owners as $owners
    | .involved = ($model | with_prerequisites($owners))
    | .versions = ($model | versions_of($owners))
    | .key = ([.files_hash, $model.fixes[($owners + (.involved - $all_owners))[]].hash] | join("-"))
    | .own_kernels = (.has_own_patches or .flavour != "stock")
    | .errors = (. as $bug | [$model | setup_errors($bug)]));

def own_bugs($number): .bugs | map(select(any(.owners[]; . == $number)));

# A preparatory fix has no bug of its own, and is tested by the bugs of the fixes that need it.
def bugs_of($number): . as $model | own_bugs($number) as $own
  | if $own != [] then $own else .bugs | map(select(any(.owners[]; . as $owner | $model | any(prerequisites($owner)[]; . == $number)))) end;

def selected_bugs: [bugs_of(.selected[])[]] | unique_by(.id);

def runnable_bugs: selected_bugs | map(select(.errors == []));

def trials_of($bug): .trials | map(select(.bug == $bug.id and .key == $bug.key));

# The number of runs that show the bug with a probability of 99 %. A full check does not trust the rate in bug.toml: it takes at
# least three runs, and the rate that it has observed if that is lower.
def needed_runs($bug):
  ([$bug.rate, (select(.quick | not) | trials_of($bug) | map(select(.side != "with" and (.outcome | IN("symptom", "clean"))))
      | group_by([.version, .side])[] | (map(select(.outcome == "symptom")) | length) / length | select(. > 0))] | min) as $rate
  | [.repeat, if .quick then 1 else 3 end, (select($rate <= 0.99) | (0.01 | log) / (1 - $rate | log) | ceil)] | max;

def tally($bug; $version; $side): needed_runs($bug) as $needed
  | (trials_of($bug) | map(select(.version == $version and .side == $side))) as $trials
  | reduce $trials[].outcome as $outcome ({symptom: 0, clean: 0, failed: 0, none: 0, $needed}; .[$outcome] += 1)
  | .runs = .symptom + .clean + .failed
  | .conclusive = (.symptom > 0 or .clean >= $needed)
  | .missing = (if .symptom + .failed > 0 then 0 else [$needed - .clean, 0] | max end)
  | .note = (($trials | map(select(.outcome | IN("symptom", "failed"))) | first) // ($trials | last)
    | if . == null then "not run" else "\(.detail // .outcome) (\(.log))" end);

# The tallies of a bug on each version that its fixes apply to.
def cells($bug): [$bug.versions[] as $version
  | {$version, unpatched: tally($bug; $version; "unpatched"), without: tally($bug; $version; "without"), with: tally($bug; $version; "with")}];

# The unpatched kernel lacks all fixes, so only the kernel without this one fix shows that this fix matters. A quick check accepts
# the unpatched kernel, unless that other kernel has contradicted it or another fix claims the same case.
def is_reproduced($bug; $cells):
  any($cells[]; .without.symptom > 0)
  or (.quick and any($cells[]; .unpatched.symptom > 0 and .without.clean == 0)
    and all(.bugs[]; .case != $bug.case or .without == $bug.without));

def lacks_baseline($cell): (.quick or $cell.unpatched.conclusive or $cell.without.conclusive) | not;

# The default version comes first, because its kernels and checkpoints are the most likely to exist.
def versions_in_run_order: [.default] + (.versions - [.default]);

# A quick check needs the symptom on only one unpatched kernel, unless --repeat asks for runs on each kernel.
def needs_one_symptom: .quick and .repeat == 0;

# The bugs whose cases still have to run on a shared kernel, grouped by the number of runs.
def missing_shared_runs($version; $side):
  [runnable_bugs[] as $bug | select(($bug.own_kernels | not) and any($bug.versions[]; . == $version))
    | select($side == "with" or (needs_one_symptom and any(trials_of($bug)[]; .outcome == "symptom") | not))
    | {$bug, repeat: tally($bug; $version; $side).missing} | select(.repeat > 0)]
  | group_by(.repeat)[] | {kind: $side, $version, repeat: .[0].repeat, bugs: map(.bug)};

# The runs of `o2lab repro` that may still be needed, in the order in which to try them.
def missing_repros: . as $model | runnable_bugs[] as $bug | cells($bug) as $cells
  | select(all($cells[]; .with.symptom + .with.failed == 0))
  | $cells | sort_by(.unpatched.symptom == 0, .version != $model.default)
  | (.[] | . as $cell
      | if $bug.own_kernels and .with.missing > 0 then {kind: "both", version}
        else select($model | lacks_baseline($cell)) | {kind: "without", version} end),
    (select($model | is_reproduced($bug; $cells) | not) | .[] | select(.without.conclusive | not) | {kind: "without", version})
  | .bugs = [$bug] | .repeat = ($model | needed_runs($bug));

def bug_problems($bug): . as $model | cells($bug) as $cells
  | [$cells[] | select(.with.symptom + .with.failed > 0) | "fails with the fix on \(.version): \(.with.note)"] as $failures
  | if $bug.errors != [] then $bug.errors[] elif $failures != [] then $failures[] else
      ($cells[] | select(.with.missing > 0) | "has \(.with.clean) of \(.with.needed) clean runs with the fix on \(.version): \(.with.note)"),
      ($cells[] | . as $cell | select($model | lacks_baseline($cell)) | "has no result without the fix on \(.version): \(.without.note)"),
      (select(is_reproduced($bug; $cells) | not)
        | if all($cells[]; .without.conclusive) then "does not reproduce on the kernel that lacks only this fix"
          else "has not reproduced on the kernel that lacks only this fix: \($cells | map(.without | select(.conclusive | not).note) | (map(select(. != "not run")) + .)[0])" end)
    end
  | "\($bug.id) \(.)";

def coverage_problems($number): bugs_of($number) as $bugs | versions_of([$number]) as $versions
  | if $versions == [] then "applies to no supported version of Linux"
    elif $bugs == [] then "has no bug: add a folder to cases/bugs/ whose [bad] has without = [\"\($number)\"]"
    else ($versions - [$bugs[].versions[]])[] | "has no bug that runs on \(.)"
    end;

def problems($number):
  coverage_problems($number), bug_problems(bugs_of($number)[]),
    (.fixes[$number] | select(.reviewed | not)
      | "has no review of diff \(.hash): kernel-config/check-fixes/review.sh 'REVIEWER: FINDINGS' \($number)");
