# SPDX-License-Identifier: GPL-2.0-or-later
# Translates a file of GitLab CI into a plan (plan.jq), for a runner with the Docker executor and a distributed cache.
# $event is {kind, commit, base, changed_files, number}.
include "plan";

def predefined_variables:
  {CI: "true", GITLAB_CI: "true", CI_PROJECT_DIR: "/builds/example/linux", CI_COMMIT_SHA: $event.commit,
   CI_REPOSITORY_URL: "https://gitlab-ci-token:TOKEN@gitlab.example.org/example/linux.git"}
  + if $event.kind == "schedule" then {CI_PIPELINE_SOURCE: "schedule"}
    else {CI_PIPELINE_SOURCE: "merge_request_event", CI_MERGE_REQUEST_DIFF_BASE_SHA: $event.base}
    end;

def expand($variables):
  tostring | gsub("\\$(?<name>\\w*)"; .name as $name | $variables[$name] // unknown("the variable $\($name)") | expand($variables));

def rule_holds:
  only_keys(["if", "changes", "interruptible", "variables"])
  | (.if | capture("^(?<variable>\\$\\w+) == \"(?<value>\\w+)\"$") // unknown("the condition \(.)")) as $condition
  | [($condition.variable | expand(predefined_variables)) == $condition.value, (.changes // empty | matches_any($event.changed_files))]
  | all;

def minutes: (capture("^(?<hours>\\d+)h$") // unknown("the timeout \(.)")).hours | tonumber * 60;

def is_always: .when | only_values([null, "always"]) != null;

# The schedule runs on a protected branch, whose caches are separate from those of other branches.
def caches($variables):
  .cache | as_list[] | only_keys(["key", "paths", "policy", "when", "unprotect"])
  | .policy = (.policy // "pull-push" | expand($variables) | only_values(["pull", "push", "pull-push"]))
  | .key = (if $event.kind == "schedule" and (.unprotect | not) then "protected/" else "unprotected/" end) + (.key | expand($variables));

# The runner applies these variables itself, and has others that begin alike.
def check_runner_variables:
  (.GIT_STRATEGY | only_values(["empty"])) as $_
  | (with_entries(select(.key | test("^(GIT|FF|RUNNER)_")))
     | only_keys(["GIT_STRATEGY", "FF_USE_INIT_WITH_DOCKER_EXECUTOR", "RUNNER_SCRIPT_TIMEOUT"])) as $_
  | .;

def steps($id; $name; $variables):
  (caches($variables) | select(.policy != "push") | step("restore_cache"; [.key] + .paths)),
  (.needs[] | step("download"; ["\(.)*", "."]) + {may_fail: true}),
  step("run"; ["bash", "-eo", "pipefail", "-c", (.before_script + .script | join("\n"))]),
  (caches($variables) | select(.policy != "pull") | step("save_cache"; [.key, "replace"] + .paths) + {always: is_always}),
  (.artifacts // empty | only_keys(["paths", "expire_in", "when", "reports"])
    | (step("upload_paths"; [$name] + .paths), (.reports // empty | step("upload_paths"; ["junit", only_keys(["junit"]).junit])))
      + {always: is_always});

def jobs($id):
  only_keys(["image", "tags", "variables", "rules", "before_script", "script", "needs", "parallel", "timeout", "allow_failure", "cache",
             "artifacts"])
  | (.needs // unknown("stages, which a job without needs uses")) as $needs
  | (.rules | map(select(rule_holds))[0] // empty) as $rule
  | (if has("parallel") then range(.parallel | tonumber) + 1 else null end) as $index
  | ([$id, $index // empty] | map(tostring) | join("-")) as $name
  | (predefined_variables + if $index then {CI_NODE_INDEX: $index} else {} end + .variables + $rule.variables) as $variables
  | ($variables | map_values(expand($variables)) | check_runner_variables) as $env
  | (.image | only_keys(["name", "entrypoint", "docker"])) as $image
  | ($image.entrypoint | only_values([[""]])) as $_
  | {
      $id, $name, $needs, runs_after_failure: false, may_fail: (.allow_failure // false), minutes: (.timeout // "1h" | minutes),
      image: $image.name, workspace: $env.CI_PROJECT_DIR, $env, steps: [steps($id; $name; $env)],
      # The runner with the tag kvm is configured as lab/docs/ci.md says.
      options: [(select($env.FF_USE_INIT_WITH_DOCKER_EXECUTOR == "true") | "--init"),
                ($image.docker // empty | "--user", only_keys(["user"]).user),
                (.tags | as_list[] | only_values(["kvm"]) | "--device", "/dev/kvm")]
    };

. as $file
| [to_entries[] | select(.key | startswith(".") | not) | .key as $id | .value
   | (.extends? // unknown("the top-level key \($id)")) as $parent
   | $file[$parent] * del(.extends) | jobs($id)]
| finish_plan
