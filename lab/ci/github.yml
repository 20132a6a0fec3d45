# SPDX-License-Identifier: GPL-2.0-or-later
# GitHub Actions for a kernel tree: tests pull requests, and the default branch every night. Copy this file to
# .github/workflows/o2lab.yml, and set O2LAB_REPOSITORY and O2LAB_REF. The manual is lab/docs/ci.md of o2lab.
# A private o2lab needs a `token:` in each of its checkout steps. On runners without /dev/kvm, remove `--device /dev/kvm`.
# The build job needs 16 GiB of disk. If a standard runner has less free space, give that job a larger one in `runs-on`.
# The image is Debian 13 with micromamba, which installs GCC 16 and CMake 4.4. Each job needs the libstdc++ of that GCC.
name: o2lab
on:
  pull_request:
    paths: ['fs/ocfs2/**', 'fs/dlm/**', 'fs/gfs2/**', 'fs/jbd2/**', 'fs/configfs/**']
  # GitHub runs a schedule only on the default branch. It disables it in a fork, and in a public repository after 60 idle days.
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: o2lab-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
env:
  O2LAB_REPOSITORY: OWNER/o2lab
  O2LAB_REF: COMMIT
  XDG_CACHE_HOME: /var/cache/ci
  CCACHE_MAXSIZE: 1G # by default, ccache would grow to half of the repository's cache space
  SERIES: none
  SHARDS: 4 # the length of the matrix below
  BUDGET: 5h # for each shard; the report job has a quarter of it for bisections
  CONFIGURATIONS: ${{ github.event_name == 'pull_request' && 'lab/ci/pull-request' || 'lab/ci/schedule' }}
  KERNEL_BASELINE: ${{ github.event_name == 'pull_request' && 'HEAD^' || '' }} # HEAD is the merge into the target branch
  FAIL_ON: ${{ github.event_name == 'pull_request' && 'new' || 'continuing' }}
jobs:
  build:
    runs-on: ubuntu-24.04
    container: {image: 'mambaorg/micromamba:2-debian13', options: --init --user root --device /dev/kvm}
    timeout-minutes: 240 # up to four whole kernels, and up to an hour to compare KVM with emulation
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends ca-certificates git make zstd
      - uses: actions/checkout@v5
        with: {path: linux, fetch-depth: 2}
      - uses: actions/checkout@v5
        with: {repository: '${{ env.O2LAB_REPOSITORY }}', ref: '${{ env.O2LAB_REF }}', path: o2lab}
      - run: o2lab/lab/container/install-toolchain.sh
      - uses: actions/cache@v5
        with:
          path: |
            /var/cache/ci/o2lab/ccache
            /var/cache/ci/o2lab/image
          key: o2lab-build-${{ env.O2LAB_REF }}-${{ github.sha }}
          restore-keys: o2lab-build-${{ env.O2LAB_REF }}-
      - uses: actions/cache/restore@v5 # the approval of KVM, and the durations of the cases, to balance the shards
        with: {path: o2lab/results/ci/state, key: 'o2lab-history-${{ github.run_id }}', restore-keys: o2lab-history-}
      - run: make -C o2lab ci-build KERNEL_SRC="$PWD/linux"
      - if: ${{ !cancelled() }} # the report job also bisects a tree that does not compile
        uses: actions/upload-artifact@v6
        with: {name: step-build, path: o2lab/results/ci/build.tar.zst, retention-days: 1, compression-level: 0, overwrite: true}
  shard:
    needs: build
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    container: {image: 'mambaorg/micromamba:2-debian13', options: --init --user root --device /dev/kvm}
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix: {shard: [1, 2, 3, 4]}
    env:
      SHARD: ${{ matrix.shard }}
      BUNDLES: results/bundles
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends ca-certificates git make zstd
      - uses: actions/checkout@v5
        with: {repository: '${{ env.O2LAB_REPOSITORY }}', ref: '${{ env.O2LAB_REF }}', path: o2lab}
      - run: o2lab/lab/container/install-toolchain.sh
      - uses: actions/download-artifact@v7
        with: {name: step-build, path: o2lab/results/ci}
      - run: make -C o2lab ci-shard
      - if: ${{ always() }}
        uses: actions/upload-artifact@v6
        with:
          name: step-shard-${{ matrix.shard }}
          path: o2lab/results/ci/shard-*.tar.zst
          retention-days: 1
          compression-level: 0
          overwrite: true
      - if: ${{ always() }}
        continue-on-error: true
        uses: actions/upload-artifact@v6
        with:
          name: o2lab-bundles-${{ matrix.shard }}
          path: o2lab/results/bundles
          if-no-files-found: ignore
          retention-days: 7
          compression-level: 0
          overwrite: true
  report:
    needs: [build, shard]
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    container: {image: 'mambaorg/micromamba:2-debian13', options: --init --user root --device /dev/kvm}
    timeout-minutes: 120
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends ca-certificates git make zstd
      - uses: actions/checkout@v5
        with: {repository: '${{ env.O2LAB_REPOSITORY }}', ref: '${{ env.O2LAB_REF }}', path: o2lab}
      - run: o2lab/lab/container/install-toolchain.sh
      - uses: actions/download-artifact@v7
        with: {pattern: 'step-*', path: o2lab/results/ci, merge-multiple: true}
      - uses: actions/cache/restore@v5
        with: {path: o2lab/results/ci/state, key: 'o2lab-history-${{ github.run_id }}', restore-keys: o2lab-history-}
      - if: ${{ github.event_name != 'pull_request' }}
        uses: actions/cache/restore@v5
        with:
          path: |
            /var/cache/ci/o2lab/ccache
            /var/cache/ci/o2lab/image
          key: o2lab-build-${{ env.O2LAB_REF }}-${{ github.sha }}
          restore-keys: o2lab-build-${{ env.O2LAB_REF }}-
      - run: make -C o2lab ci-report
        env: # fetched only for a bisection
          KERNEL_GIT: ${{ github.event_name != 'pull_request' && format('https://x-access-token:{0}@github.com/{1}', github.token, github.repository) || '' }}
      - if: ${{ always() }}
        uses: actions/upload-artifact@v6
        with: {name: o2lab-report, path: o2lab/results/ci/report, retention-days: 14, overwrite: true}
      - if: ${{ always() && github.event_name == 'schedule' }}
        uses: actions/cache/save@v5
        with: {path: o2lab/results/ci/state, key: 'o2lab-history-${{ github.run_id }}-${{ github.run_attempt }}'}
