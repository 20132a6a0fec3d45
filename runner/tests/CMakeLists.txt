# SPDX-License-Identifier: GPL-2.0-or-later
# The list of all tests of o2lab, for CTest. lab/make/ctest.sh configures and runs it. The label says who runs a test:
#   unit, scripts   `make test`
#   lint            `make test` in this project's CI
#   nodes           `make lab-test` in this project's CI, after the cases
#   nightly         the nightly configuration `tools`, which ignores AFTER; `planted` runs planted-defects, one defect at a time
cmake_minimum_required(VERSION 4.4)
project(o2lab_tests LANGUAGES NONE)
enable_testing()
cmake_path(SET CHECKOUT NORMALIZE ${CMAKE_SOURCE_DIR}/../..)

# o2lab_test(NAME LABEL LIMIT COMMAND… [AFTER TEST] [NEEDS root|PROGRAM…] [SIGNAL NAME])
# The command runs at the top of the checkout, and gets SIGNAL after LIMIT seconds. CTest's own timeout would leave it no time to
# clean up. Tests with a long limit start first. A test is skipped if the host lacks what it NEEDS.
function(o2lab_test name label limit)
  cmake_parse_arguments(PARSE_ARGV 3 arg "" "AFTER;SIGNAL" NEEDS)
  if(NOT arg_SIGNAL)
    set(arg_SIGNAL TERM)
  endif()
  if(arg_NEEDS)
    list(PREPEND arg_UNPARSED_ARGUMENTS runner/tests/lib/needs.sh ${arg_NEEDS} --)
  endif()
  add_test(NAME ${name} WORKING_DIRECTORY ${CHECKOUT}
           COMMAND ${CHECKOUT}lab/make/part.sh ${name} ${limit} ${arg_SIGNAL} ${arg_UNPARSED_ARGUMENTS})
  string(REPLACE "idle:" "" cost ${limit})
  set_tests_properties(${name} PROPERTIES LABELS ${label} COST ${cost} SKIP_RETURN_CODE 77 FIXTURES_SETUP ${name}
                       FIXTURES_REQUIRED "${arg_AFTER}")
  if(label MATCHES "nodes|nightly")
    set_tests_properties(${name} PROPERTIES RUN_SERIAL ON)
  endif()
endfunction()

# `make test` has built the runner, and another test runs ninja in its build directory.
o2lab_test(lint lint 2400 make -o runner lint)

o2lab_test(compile-runner-tests unit idle:2400 ninja -C build/runner --quiet o2lab_test)
o2lab_test(runner-unit unit 2400 build/runner/o2lab_test --gtest_brief=1 AFTER compile-runner-tests SIGNAL ABRT)
o2lab_test(compile-agent-tests unit idle:1800 lab/make/build-agent-tests.sh)
o2lab_test(agent-unit unit 600 build/agent/o2member_test --gtest_brief=1 AFTER compile-agent-tests SIGNAL ABRT)
o2lab_test(guest-programs unit 600 images/test.sh)

o2lab_test(kernel-scripts scripts 2400 kernel-config/test.sh)
o2lab_test(layers scripts 300 images/layer/layer_test.sh)
o2lab_test(agent-cli scripts 300 env O2MEMBER=${CHECKOUT}build/agent/o2member images/agent/test/cli_test.sh AFTER compile-agent-tests)
o2lab_test(cli scripts 900 runner/tests/scripts/cli_test.sh)
o2lab_test(input-limits scripts 300 runner/tests/scripts/input_limits_test.sh)
o2lab_test(kernels scripts 900 runner/tests/scripts/kernels_test.sh)
o2lab_test(kernel-request scripts 600 runner/tests/scripts/kernel_request_test.sh)
o2lab_test(triage scripts 300 runner/tests/scripts/triage_test.sh)
o2lab_test(triage-events scripts 300 runner/tests/scripts/triage_events_test.sh)
o2lab_test(failover-times scripts 300 runner/tests/scripts/failover_times_test.sh)
o2lab_test(help scripts 300 runner/tests/scripts/help_test.sh)
o2lab_test(docs scripts 600 runner/tests/scripts/docs_test.sh)
o2lab_test(selection scripts 300 runner/tests/scripts/selection_test.sh)
o2lab_test(entry-points scripts 300 runner/tests/scripts/entry_points_test.sh)
o2lab_test(helper-scripts scripts 300 runner/tests/scripts/scripts_test.sh)
o2lab_test(nightly-launcher scripts 900 runner/tests/scripts/nightly_test.sh)
o2lab_test(nightly-fixes scripts 600 runner/tests/scripts/nightly_fixes_test.sh)
o2lab_test(night-accelerators scripts 600 runner/tests/scripts/night_accelerators_test.sh)
o2lab_test(ci-accelerators scripts 600 runner/tests/scripts/ci_accelerators_test.sh)
o2lab_test(bundle-accelerator scripts 300 runner/tests/scripts/bundle_accelerator_test.sh)
o2lab_test(night-culprit scripts 600 runner/tests/scripts/night_culprit_test.sh)
o2lab_test(thirty-nights scripts 900 runner/tests/scripts/thirty_nights_test.sh)
o2lab_test(night-excuses scripts 900 runner/tests/scripts/night_excuses_test.sh)
o2lab_test(night-mail scripts 600 runner/tests/scripts/night_mail_test.sh)
o2lab_test(ci-files scripts 300 runner/tests/ci/files_test.sh)
o2lab_test(host-checks scripts 300 runner/tests/scripts/host_checks_test.sh)
o2lab_test(launcher scripts 300 runner/tests/scripts/launcher_test.sh)
o2lab_test(systemd-units scripts 300 runner/tests/scripts/units_test.sh)
o2lab_test(build-system scripts 300 runner/tests/scripts/build_test.sh)
o2lab_test(build-errors scripts 600 runner/tests/scripts/build_errors_test.sh)
o2lab_test(test-list scripts 300 runner/tests/scripts/ctest_test.sh)
o2lab_test(unfinished-runs scripts 300 runner/tests/scripts/unfinished_test.sh)
o2lab_test(report-layout scripts 600 runner/tests/scripts/browser_test.sh --optional NEEDS chromium)
o2lab_test(installed scripts 600 runner/tests/scripts/installed_test.sh)
o2lab_test(compile-releases scripts idle:1200 ninja -C build/runner --quiet releases)
o2lab_test(releases scripts 600 runner/tests/scripts/promises_test.sh AFTER compile-releases)
o2lab_test(compile-mutation-tool scripts idle:600 ninja -C build/runner --quiet o2mutants)
o2lab_test(mutation-tool scripts 300 runner/tests/scripts/mutants_test.sh AFTER compile-mutation-tool)
# Two ninja processes must not work in one build directory.
set_tests_properties(compile-runner-tests compile-releases compile-mutation-tool PROPERTIES RESOURCE_LOCK build/runner)

# This test comes first, while results/latest is still the run of `make lab-test`.
o2lab_test(triage-of-run nodes 300 runner/tests/nodes/triage_run_test.sh)
set_tests_properties(triage-of-run PROPERTIES COST 100000)
# A few short cases keep the other documented configurations working between nightly runs. Those of one test share a checkpoint.
set(RUN_ALL build/o2lab run --jobs auto --no-skips)
set(SHORT_CASES Failover.DirtyJournalIsReplayedAndLocksAreGranted Fencing.OneOfThreeCutOffTheNetworkFences)
o2lab_test(cases-on-debian nodes 1500 ${RUN_ALL} --kernel debian ${SHORT_CASES} SIGNAL INT)
o2lab_test(cases-on-gfs2 nodes 1500 ${RUN_ALL} --fs gfs2 ${SHORT_CASES} SIGNAL INT)
o2lab_test(cases-on-linux-6.1 nodes 1500 ${RUN_ALL} --kernel debian-6.1 ${SHORT_CASES} SIGNAL INT)
o2lab_test(cases-under-pacemaker nodes 1500 ${RUN_ALL} FailoverStack.HungIsFencedByTheHost FailoverStack.SplitIsDecidedByFencing SIGNAL INT)
# On a new machine, kernel-scripts skips this test, because no kernel source has been downloaded yet.
o2lab_test(patches-apply nodes 900 kernel-config/test.sh "applies_to_every_version|real_postings")
o2lab_test(robustness nodes 2000 runner/tests/nodes/robust_test.sh success signals killed scripts user full_disk)
# These two share the host: one uses a single CPU, and the other often waits.
set_tests_properties(patches-apply robustness PROPERTIES RUN_SERIAL OFF)
o2lab_test(releases-on-nodes nodes 900 env O2LAB_MINIMAL=yes runner/tests/scripts/promises_test.sh
           --kernel stock Heartbeat.RegionOnDiskNamesTheMountedNodes AFTER compile-releases)

# A nightly run starts these in parallel, in a directory with its own builds. Tests that need git or the Makefile name the checkout.
o2lab_test(robustness-all nightly 3600 runner/tests/nodes/robust_test.sh)
o2lab_test(debugging nightly 1800 runner/tests/nodes/debug_test.sh NEEDS gdb)
o2lab_test(script-verdicts nightly 1800 runner/tests/nodes/script_verdicts_test.sh)
o2lab_test(case-log nightly 1800 runner/tests/nodes/case_log_test.sh)
o2lab_test(faults nightly 3600 runner/tests/nodes/faults_test.sh)
o2lab_test(reproducers nightly 1800 runner/tests/nodes/reproducer_test.sh)
o2lab_test(try nightly 3600 runner/tests/nodes/try_test.sh)
o2lab_test(nightly-report nightly 3600 runner/tests/nodes/morning_test.sh)
o2lab_test(ci-steps nightly 3600 ${CHECKOUT}lab/ci/test.sh)
o2lab_test(ci-pipelines nightly 14400 ${CHECKOUT}runner/tests/ci/pipelines_test.sh NEEDS root podman micromamba)
o2lab_test(patch-style nightly 3600 kernel-config/gates.sh)
o2lab_test(kernel-options nightly 3600 kernel-config/test/real_configs.sh)
o2lab_test(sanitizers nightly 7200 make -C ${CHECKOUT} sanitizer-test)
o2lab_test(container nightly 7200 ${CHECKOUT}runner/tests/nodes/container_test.sh NEEDS podman|docker)
o2lab_test(emulated-kvm nightly 7200 runner/tests/nodes/kvm_test.sh NEEDS root)
# These two take turns, because they use the same ports and node names.
set(LOCK_SLURM flock --no-fork runner/tests/lib/slurm.sh)
o2lab_test(slurm nightly 4500 ${LOCK_SLURM} lab/nightly/test.sh NEEDS root slurmctld slurmd munged)
o2lab_test(slurm-time-limit nightly 4500 ${LOCK_SLURM} lab/nightly/limit_test.sh NEEDS root slurmctld slurmd munged)
o2lab_test(emulated-kvm-clock nightly 14400 runner/tests/nodes/kvm_clock_test.sh NEEDS gdb)
foreach(release bookworm trixie)
  set(HOSTS_TEST CASES=Heartbeat ${CHECKOUT}runner/tests/nodes/hosts_test.sh ${release} NEEDS root podman micromamba)
  o2lab_test(fresh-${release} nightly 10800 env USERS=user ${HOSTS_TEST})
  o2lab_test(fresh-${release}-root nightly 10800 env USERS=root ${HOSTS_TEST})
endforeach()
o2lab_test(planted-defects nightly 14400 runner/tests/nodes/planted_test.sh NEEDS chromium)
