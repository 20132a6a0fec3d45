# SPDX-License-Identifier: GPL-2.0-only
# Formats what a check is about to run and build, and what will fail whatever the runs show.
include "judge";

def name_of_kernel($side; $version):
  (if $side == "unpatched" then "debian" else "stock" end) + if $version == .default then "" else "-\($version)" end;

# The requests that remain if every bug reproduces at its first opportunity.
def planned_shared_runs: . as $model
  | foreach (versions_in_run_order[] as $version | ("with", "unpatched") as $side | [$version, $side]) as [$version, $side] ({$model};
      .requests = [.model | missing_shared_runs($version; $side)]
      | .model.trials += [.requests[].bugs[] | select($side == "unpatched") | {bug: .id, key, $version, $side, outcome: "symptom"}];
      select(.requests != []) | {kernel: ($model | name_of_kernel($side; $version)), runs: [.requests[] | .bugs[] + {repeat}]});

def planned_repros: .quick as $quick | [missing_repros] | group_by(.bugs[0].id)[]
  | if .[0].bugs[0].own_kernels then unique_by(.version)[] else select($quick | not) | .[0] end;

def minutes: add / 60 | ceil;

def plan: [planned_shared_runs] as $shared | [planned_repros] as $repros | . as $model
  | "Plan for \(.selected | length) fixes with \(selected_bugs | length) bugs. Times are sums of one_run in bug.toml.",
    ($shared[] | "  \(.kernel | sub("^stock$"; "patched")): \(.runs | map(.repeat) | add) runs of \(.runs | length) bugs, \(.runs | map(.repeat * .seconds) | minutes) min"),
    ($repros[] | (if .kind == "both" then 2 else 1 end) as $kernels | .bugs[0] as $bug
      | "  \($bug.id) on \(.version): \($kernels) module builds\(if $bug.flavour == "stock" then "" else ", after a whole kernel of the flavour \($bug.flavour)" end), up to \(.repeat * $kernels) runs, \([.repeat * $kernels * $bug.seconds] | minutes) min"),
    ([$shared[].runs[], $repros[].bugs[0] | select(.seconds >= 90) | "\(.id) (\(.seconds | round) s)"] | unique | select(. != []) | "  slow: \(join(", "))"),
    "  A bug that does not reproduce as planned takes further runs, and up to one module build for each version.",
    (.selected[] as $number | (coverage_problems($number), (bugs_of($number)[] | "\(.id) \(.errors[])")) | "  \($number) cannot pass: \(.)"),
    ([.fixes[.selected[]] | select(.reviewed | not).number] | select(. != []) | "  no review yet: \(join(" "))"),
    "";
