# SPDX-License-Identifier: GPL-2.0-or-later
# GitLab CI for a kernel tree: tests merge requests, and every scheduled pipeline. Copy this file to .gitlab-ci.yml or include it
# there, and set O2LAB_URL and O2LAB_REF. The manual is lab/docs/ci.md of o2lab.
.o2lab:
  # Debian 13 with micromamba, which installs GCC 16 and CMake 4.4. Each job needs the libstdc++ of that GCC.
  image: {name: 'mambaorg/micromamba:2-debian13', entrypoint: [''], docker: {user: root}}
  tags: [kvm] # runners that pass /dev/kvm to their jobs; without this line, any runner may take a job, and emulates the nodes
  variables:
    O2LAB_URL: https://gitlab.example.org/OWNER/o2lab.git
    O2LAB_REF: COMMIT
    SERIES: none
    SHARDS: '4' # the value of `parallel` below
    BUDGET: 2h30m # for each shard; the report job has a quarter of it for bisections
    # GitLab keeps only files below the project directory, so the kernel tree is checked out in a subdirectory of it.
    GIT_STRATEGY: empty # needs GitLab Runner 17.3
    FF_USE_INIT_WITH_DOCKER_EXECUTOR: 'true'
    XDG_CACHE_HOME: $CI_PROJECT_DIR/cache
    CCACHE_MAXSIZE: 1G # the default of 5 GB would be transferred in each pipeline
    ARTIFACTS: $CI_PROJECT_DIR/ci
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      changes: [fs/ocfs2/**/*, fs/dlm/**/*, fs/gfs2/**/*, fs/jbd2/**/*, fs/configfs/**/*]
      interruptible: true
      variables: {CONFIGURATIONS: lab/ci/pull-request, FAIL_ON: new, HISTORY_POLICY: pull, COPY_POLICY: pull}
    - if: $CI_PIPELINE_SOURCE == "schedule"
      interruptible: false # a push to the branch can then cancel the night only until its first job has started
      variables: {CONFIGURATIONS: lab/ci/schedule, FAIL_ON: continuing, HISTORY_POLICY: pull-push, COPY_POLICY: push}
  before_script:
    - apt-get update -q && apt-get install -y -q --no-install-recommends ca-certificates git make zstd
    - git init -q o2lab && git -C o2lab pull -q --depth 1 "$O2LAB_URL" "$O2LAB_REF"
    - o2lab/lab/container/install-toolchain.sh

o2lab-build:
  extends: .o2lab
  needs: []
  timeout: 3h # up to four whole kernels, and up to an hour to compare KVM with emulation
  # The report fails for a tree that does not compile, and bisects it.
  allow_failure: true
  script:
    - git init -q linux && git -C linux pull -q --depth 1 "$CI_REPOSITORY_URL" "$CI_COMMIT_SHA"
    - export KERNEL_BASELINE="${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-${CI_MERGE_REQUEST_DIFF_BASE_SHA:-}}"
    - if [ -n "$KERNEL_BASELINE" ]; then git -C linux fetch -q --depth 1 "$CI_REPOSITORY_URL" "$KERNEL_BASELINE"; fi
    - make -C o2lab ci-build KERNEL_SRC="$PWD/linux"
  cache:
    - {key: o2lab-build-$O2LAB_REF, paths: [cache/o2lab/ccache, cache/o2lab/image]}
    - {key: o2lab-history, paths: [ci/state], policy: pull}
  artifacts: {paths: [ci/build.tar.zst], expire_in: 1 day, when: always}

o2lab-shard:
  extends: .o2lab
  needs: [o2lab-build]
  parallel: 4
  timeout: 3h
  variables:
    SHARD: $CI_NODE_INDEX
    RUNNER_SCRIPT_TIMEOUT: 170m # GitLab uploads nothing after the timeout of the job
    ARGS: --bundles 0 # a bundle takes about 100 MB, which is the default limit of an artifact
  # The report fails for a shard that did not finish, and names the cases that were lost.
  allow_failure: true
  script:
    - make -C o2lab ci-shard
  artifacts: {paths: [ci/shard-*.tar.zst], expire_in: 1 day, when: always}

o2lab-report:
  extends: .o2lab
  needs: [o2lab-build, o2lab-shard]
  timeout: 1h
  script:
    - if [ "$CI_PIPELINE_SOURCE" = schedule ]; then export KERNEL_GIT="$CI_REPOSITORY_URL"; fi # fetched only for a bisection
    - make -C o2lab ci-report
  cache:
    - {key: o2lab-build-$O2LAB_REF, paths: [cache/o2lab/ccache, cache/o2lab/image], policy: pull}
    - {key: o2lab-history, paths: [ci/state], policy: $HISTORY_POLICY, when: always}
    # Merge requests cannot read the caches of a protected branch, so they get a copy, which the schedule never reads.
    - {key: o2lab-history, paths: [ci/state], policy: $COPY_POLICY, when: always, unprotect: true}
  artifacts:
    paths: [ci/report]
    reports: {junit: ci/report/junit.xml}
    expire_in: 14 days
    when: always
