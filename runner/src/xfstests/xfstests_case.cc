// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/xfstests_case.h"

#include <algorithm>

#include "base/files/paths.h"
#include "base/text/strings.h"
#include "bugs/kernel_bugs.h"
#include "caseapi/case_stacks.h"
#include "caseapi/lab.h"
#include "cluster/suite_disk.h"
#include "judge/audits/audit_checks.h"
#include "judge/case_skip.h"
#include "judge/volume/preallocation.h"
#include "xfstests/node_scripts.h"
#include "xfstests/shipped_baseline.h"
#include "xfstests/test_verdict.h"

namespace o2lab {

namespace {

/// What the source of a test shows about its needs.
struct XfstestNeeds {
  bool quota = false;  ///< OCFS2 has quotas only if mkfs enables them
  bool block_modules = false;
  bool injects_io_errors = false;
  bool breaks_scratch_disk = false;  ///< without a device-mapper target in between
  bool scsi_debug = false;
  bool cgroup2 = false;
};

XfstestNeeds needs_of_xfstest(const std::string& source) {
  const auto mentions = [&](std::initializer_list<const char*> words) {
    return std::ranges::any_of(words, [&](const char* word) { return contains(source, word); });
  };
  return {.quota = mentions({"common/quota"}),
          .block_modules = mentions({"common/dm", "_require_dm_target", "scsi_debug", "LVM_PROG"}),
          .injects_io_errors = mentions({"common/dmerror", "FLAKEY_ERROR_WRITES", "common/dmthin", "LVM_PROG",
                                         "_require_fail_make_request", "_scratch_shutdown", "scsi_debug"}),
          .breaks_scratch_disk = mentions({"_require_fail_make_request", "_scratch_shutdown"}),
          .scsi_debug = mentions({"scsi_debug"}),
          .cgroup2 = mentions({"_require_cgroup2"})};
}

/// Allows the messages with which the file systems abort on a failing device. The test volume is on sda,
/// and has another lock table. sdc is the scratch disk, and sde that of scsi_debug.
void allow_reports_of_io_errors(CaseRecord& record, const XfstestNeeds& needs) {
  std::vector<const char*> devices{"dm-"};
  if (needs.breaks_scratch_disk) devices.push_back("sdc");
  if (needs.scsi_debug) devices.push_back("sde");
  for (const char* device : devices)
    for (const char* text :
         {"Aborting journal on device ", "JBD2: Detected IO errors while flushing file data on ",
          "OCFS2: abort (device "})
      record.tolerate_reports(std::string(text) + device);
  for (const char* text : {":volume1.0: fatal: I/O error", ":volume1.0: about to withdraw this file system"})
    record.tolerate_reports(text);
}

/// One run of a test on node 1.
class XfstestRun {
 public:
  XfstestRun(Lab& lab, std::string test)
      : lab_(lab), node_(lab.node(1)), test_(std::move(test)), case_dir_(lab.cluster().plan().log_dir) {}

  /// Runs the test, and returns the lines of xfstests_run_command(). Returns nothing at the time limit.
  std::optional<std::vector<std::string>> run(bool with_quota) {
    process_ = node_.start(xfstests_run_command(lab_.topology(), test_, with_quota),
                           [&hub = lab_.hub()](const StampedLine&) { hub.notify(); });
    // The lab's clock runs ahead while the test waits for its disk, so the limit is in real time.
    HostClock::time_point end = HostClock::now() + *lab_.spec().time_limit;
    if (!wait_for_line({"paused", "end"}, end)) return std::nullopt;
    if (has_line("paused")) {
      const HostClock::time_point paused_at = HostClock::now();
      compare_nodes();
      process_->write("\n");
      end += HostClock::now() - paused_at;
      if (!wait_for_line({"end"}, end)) return std::nullopt;
    }
    return lines();
  }

  /// Saves what the processes of the test were doing, and kills them.
  void abort() {
    write_file(case_dir_ / "processes.txt", node_.run("ps -eo pid,stat,time,wchan:32,args", 120s).out);
    for (const std::string& line : lines())
      if (const std::vector<std::string> words = split_words(line);
          words.size() == 2 && words[0] == "session")
        node_.run("pkill -KILL -s " + shell_quoted(words[1]), 120s);
  }

  std::optional<std::string> read_node_file(const std::string& file) {
    const CommandResult result = node_.run("exec cat " + shell_quoted(file), 300s);
    return result.ok() ? std::optional(result.out) : std::nullopt;
  }

  /// Saves the files that `check` keeps of a failed test.
  void save_files(const std::string& output) {
    const std::string number = fs::path(test_).filename();
    write_file(case_dir_ / (number + ".out.bad"), output);
    for (const char* suffix : {".full", ".dmesg", ".hints"}) {
      const CommandResult result =
          node_.run(fmt::format("exec tail -c 4M {}/{}{}", kXfstestsResultDir, test_, suffix), 300s);
      if (result.ok()) write_file(case_dir_ / (number + suffix), result.out);
    }
  }

 private:
  std::vector<std::string> lines() const {
    std::vector<std::string> out;
    for (const StampedLine& line : process_->lines()) out.push_back(line.text);
    return out;
  }
  bool has_line(const char* text) const { return std::ranges::count(lines(), text) > 0; }

  /// Waits for one of these lines, or for the end of the command. Returns false if `end` comes first.
  bool wait_for_line(std::initializer_list<const char*> wanted, HostClock::time_point end) {
    lab_.step("run " + test_);
    bool has_arrived = false;
    const auto poll = [&] {
      has_arrived = !process_->running() ||
                    std::ranges::any_of(wanted, [&](const char* text) { return has_line(text); });
      return PredicateResult{has_arrived || HostClock::now() >= end, ""};
    };
    lab_.hub().wait("the test to end", Deadline::in_host_time(*lab_.spec().time_limit + 60s), poll, 1s);
    // Throws if the node has died or the connection is lost.
    if (!process_->running()) process_->wait(Deadline::in(60s));
    return has_arrived;
  }

  /// Most tests remove their files at the end, so the audit after the case would find little to compare.
  void compare_nodes() {
    if (lab_.cluster().size() < 2) return;
    lab_.step("compare the files of the test on both nodes");
    AuditResult result;
    try {
      audit_file_contents_agree(result, lab_.cluster(), lab_.hub(), Deadline::in(30s), 3600s,
                                kScratchMountPoint);
    } catch (const Error& error) {
      if (error.kind() != ErrorKind::check) throw;
      lab_.fail_with_data_corruption(fmt::format("the nodes see different files: {}", error.what()));
    }
    if (result.outcome != AuditResult::Outcome::skip)
      lab_.record().add_metric("comparisons_before_cleanup", 1);
  }

  Lab& lab_;
  Node& node_;
  const std::string test_;
  const fs::path case_dir_;
  std::unique_ptr<RemoteProcess> process_;
};

/// Runs a full fsck on the host. The suite's `fsck -n` would not examine an OCFS2 volume that is marked
/// clean.
std::string damage_of_scratch_volume(Lab& lab, const XfstestNeeds& needs) try {
  const VolumeCheckResult result =
      check_volume(private_disk_file(lab.cluster().plan().disk_dir, kScratchDisk));
  // A test that fails or drops writes leaves what a crash would leave. fsck cannot judge an unreplayed
  // journal.
  if (needs.block_modules || needs.injects_io_errors) {
    if (result.dirty_journals.empty()) return result.damage;
    lab.record().warn({.text = "the scratch volume was not checked, because a journal needs a replay"});
    return "";
  }
  if (!result.dirty_journals.empty()) return "a journal needs a replay after the unmount";
  return result.damage + result.crash_inconsistencies +
         (result.orphans.empty() ? "" : "deleted files keep their space: " + result.orphans);
} catch (const Error& error) {
  if (error.kind() != ErrorKind::check) throw;
  return error.what();
}

void run_xfstest(Lab& lab) {
  const std::string test = split_xfstest_name(lab.spec().name).test;
  const XfstestNeeds needs = needs_of_xfstest(read_file(lab.spec().file));
  CaseRecord& record = lab.record();
  if (needs.injects_io_errors) allow_reports_of_io_errors(record, needs);
  if (needs.cgroup2) lab.node(1).run("mount -t cgroup2 none /sys/fs/cgroup");
  XfstestRun run(lab, test);
  const std::optional<std::vector<std::string>> report = run.run(needs.quota);
  record.set_step("");
  if (!report) {
    run.abort();
    const std::string output = run.read_node_file(kXfstestsOutputFile).value_or("");
    record.fail(FailureClass::timeout, time_limit_finding(*lab.spec().time_limit, output));
    return run.save_files(output);
  }
  XfstestEvidence evidence = parse_xfstest_report(*report);
  if (!evidence.is_complete)
    fail(ErrorKind::check,
         "node1: the script that runs {} exited before it reported a result; its last line: {}", test,
         report->empty() ? "none" : report->back());
  if (evidence.skip_reason) throw CaseNotApplicable(*evidence.skip_reason);
  evidence.output = run.read_node_file(kXfstestsOutputFile).value_or("");
  // Some tests create the link to their golden output when they run.
  evidence.golden_output = run.read_node_file(fmt::format("{}/tests/{}.out", kXfstestsNodeDir, test));
  if (evidence.wants_scratch_check && evidence.status == 0 && evidence.mount_errors.empty())
    evidence.scratch_damage = damage_of_scratch_volume(lab, needs);
  const std::vector<Finding> findings = xfstest_findings(evidence);
  for (const Finding& finding : findings) record.fail(FailureClass::expectation, finding);
  if (record.failed()) run.save_files(evidence.output);
}

void run_xfstest_unless_known_to_hang(Lab& lab) {
  const ShippedXfstestsBaselines shipped(repository_root());
  for (const std::string& id : shipped.bugs_that_hang(split_xfstest_name(lab.spec().name)))
    if (avoid_known_bug(lab, id))
      throw CaseNotApplicable(fmt::format("hangs with the known bug {}: name the test to run it", id));
  run_xfstest(lab);
}

/// Returns the title from the comment at the top of a test, which follows the line with its number.
std::string title_of_xfstest(const std::string& source, const std::string& name) {
  const std::string number = fs::path(name).filename();
  bool is_after_number = false;
  for (const std::string& line : split_lines(source)) {
    if (!line.starts_with('#')) break;
    const std::string text = trimmed(line, "# \t");
    if (is_after_number && !text.empty()) return fmt::format("{}: {}", name, text);
    is_after_number |= contains(text, "QA") && contains(text, number);
  }
  return name + " passes";
}

}  // namespace

XfstestName split_xfstest_name(const std::string& name) {
  const size_t slash = name.find('/');
  return {name.substr(0, slash), name.substr(slash + 1)};
}

XfstestName mainline_counterpart_of(XfstestName name) {
  if (name.configuration == "symlink") name.configuration = "o2cb";
  return name;
}

std::string case_name_of_xfstest(const XfstestName& name) {
  return fmt::format("{}.{}/{}", kXfstestsSuite, name.configuration, name.test);
}

std::string register_xfstest(const fs::path& dir, const Xfstest& test,
                             const XfstestsConfiguration& configuration, const fs::path& topology,
                             Duration limit, bool may_hang) {
  accept_preallocation_past_eof();
  CaseSpec spec;
  spec.suite = kXfstestsSuite;
  spec.name = configuration.name + "/" + test.name;
  spec.file = dir / "tests" / test.name;
  spec.line = 1;
  const std::string source = read_file_or_empty(spec.file);
  if (source.empty())
    fail(ErrorKind::input, "{}: group.list names this test, but it cannot be read: run make in {}", spec.file,
         dir.native());
  spec.guards = title_of_xfstest(source, test.name);
  spec.topology = topology;
  spec.nodes = configuration.nodes;
  spec.time_limit = limit;
  set_case_stack(spec, configuration.stack, configuration.file_system);
  // Only these tests are skipped on a kernel without the modules.
  if (needs_of_xfstest(source).block_modules)
    spec.requirements.modules = {"dm_delay",     "dm_flakey", "dm_log_writes", "dm_snapshot",
                                 "dm_thin_pool", "dm_zero",   "scsi_debug"};
  std::string full_name = spec.suite + "." + spec.name;
  register_case(std::move(spec), may_hang ? run_xfstest : run_xfstest_unless_known_to_hang, {});
  return full_name;
}

}  // namespace o2lab
