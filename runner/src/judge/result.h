// SPDX-License-Identifier: GPL-2.0-or-later
// The results of a case and of a run, as stored in verdict.json and results.json.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "incident/incident.h"
#include "judge/accel_and_clock.h"
#include "judge/audit_result.h"

namespace o2lab {

struct Topology;

/// How a case ended. `error` means that the test infrastructure failed, so the case says nothing about the
/// kernel. Totals count an error as a failure.
enum class Verdict { pass, fail, skip, error };

/// The cause of a fail or error verdict. Reports print it as KERNEL, CASE, TIMEOUT or INFRA.
enum class FailureClass { none, kernel, expectation, timeout, infra };

const char* name_of(Verdict verdict);
const char* name_of(FailureClass failure);

/// What a finding is about.
enum class FindingKind {
  note,             ///< a remark, such as why a case was skipped
  check,            ///< an expectation of the case did not hold
  timeout,          ///< a wait timed out
  interval,         ///< a measured time is out of bounds
  kernel_report,    ///< WARN, BUG, Oops, lockdep, KASAN, hung task
  missing_report,   ///< an expected kernel report did not come
  death,            ///< a node died unexpectedly, or not as expected
  missing_death,    ///< an expected death did not come in time
  audit,            ///< an audit found something wrong
  missing_finding,  ///< an audit did not find what the case expects
  lab,              ///< the test infrastructure failed
  setup,            ///< the case could not run as the user has set it up
};

const char* name_of(FindingKind kind);
/// Throws std::invalid_argument for an unknown name.
FindingKind finding_kind_named(const std::string& name);

/// Returns the suffix " (while: STEP)" for the text of a finding, or an empty string if there is no step.
std::string step_suffix(const std::string& step);

/// The least delay by the host that could have caused a finding, and when it must have occurred.
struct ExplainingLag {
  Duration length{};
  Duration window{};  ///< the time before the finding that counts
  bool operator==(const ExplainingLag&) const = default;
};

/// A problem that a case has found, or a remark about the case. Reports evaluate the structured fields, and
/// use `text` only for display.
struct Finding {
  std::string text;  ///< the message; it may have several lines, but the first line must make sense alone
  std::string file = {};  ///< source file; empty if there is none
  int line = 0;           ///< line in `file`, counted from 1; 0 if there is none
  FindingKind kind = FindingKind::note;
  std::vector<int> nodes = {};           ///< nodes involved
  std::optional<TimePoint> at = {};      ///< when the problem occurred
  std::string expected = {}, seen = {};  ///< expected and actual value, if they were compared
  std::string step = {};   ///< name of the step that the case was running when the problem occurred
  std::string audit = {};  ///< name of the audit that made the finding; empty if no audit did
  /// True if data is lost or damaged, or differs between nodes. Such a finding is valid even if the nodes
  /// lagged behind the accelerated lab clock.
  bool of_data = false;
  /// The wording that earlier releases had for this finding, if `text` differs from it. Patterns in bug.toml
  /// and expected.toml match either text.
  std::string legacy_text = {};
  /// The source of this finding, which may differ from that of the case's other findings. It is `none` for a
  /// remark, and in the results of older releases.
  FailureClass failure = FailureClass::none;
  /// Set by checks of times. It decides a retry (judge/clock_lag.h), and is not stored.
  std::optional<ExplainingLag> explaining_lag = {};
  bool operator==(const Finding&) const = default;
  /// Returns the source location, such as "cases/fencing.cc:31", or an empty string if there is none.
  std::string place() const;
};

/// A measured time and its bounds.
struct Interval {
  std::string name;  ///< what was measured, such as "node2: disk path hung to reset"
  /// The measured time. It is empty if the event that ends the interval never happened, and `ok` is then
  /// false.
  std::optional<Duration> measured;
  std::optional<Duration> lower;  ///< lower bound; empty if there is none
  std::optional<Duration> upper;  ///< upper bound; empty if there is none
  bool ok = true;
  bool operator==(const Interval&) const = default;
};

/// Returns an Interval whose field `ok` is true if `measured` has a value between the bounds (inclusive).
Interval make_interval(std::string name, std::optional<Duration> measured, std::optional<Duration> lower,
                       std::optional<Duration> upper);

/// An error report of a node's kernel (WARN, BUG, Oops, lockdep, KASAN or hung task), as stored in the result
/// files.
struct CaseKernelReport {
  int node = 0;  ///< number of the reporting node, counted from 1
  TimePoint at;
  std::string kind;   ///< snake_case: warning, bug, oops, lockdep, kasan, hung_task, panic, …
  std::string title;  ///< the line that names the problem
  std::string text;   ///< full text; each line ends in \n
  bool operator==(const CaseKernelReport&) const = default;
};

/// A file that a case produced, linked in the report.
struct Artefact {
  std::string label;  ///< link text in the report, such as "node1 console" or "disk log"
  std::string path;   ///< relative to the run directory
  bool operator==(const Artefact&) const = default;
};

/// Cluster settings of a case; measured times depend on them.
struct ClusterSettings {
  std::string topology;  ///< name of the topology file, without .toml
  int nodes = 0;
  std::string mode;             ///< heartbeat mode: name_of(HeartbeatMode)
  unsigned dead_threshold = 0;  ///< number of missed heartbeats after which a node counts as dead
  Duration heartbeat_period{};  ///< time between two heartbeats
  Duration idle_timeout{}, keepalive_delay{}, reconnect_delay{};  ///< o2net timeouts
  /// The settings as text if the cluster stack is not o2cb, in which case the heartbeat and o2net fields do
  /// not apply. It is empty for o2cb.
  std::string other_stack{};
  std::string stack_name{};    ///< name of the cluster stack; empty in the results of older releases
  std::string storage{};       ///< name of the storage set-up; empty for the plain one
  std::string shape{};         ///< see describe_shape()
  std::vector<int> numbers{};  ///< the numbers of node1, node2, …; empty if node N has the number N
  bool operator==(const ClusterSettings&) const = default;
  /// File system, stack and timeouts: "ocfs2 on o2cb, heartbeat threshold 31, idle timeout 30 s".
  std::string setup() const;
  /// Returns the settings that determine how long failure detection and recovery take, such as "threshold 4,
  /// idle 4 s".
  std::string timeouts() const;
  /// All settings in one line.
  std::string text() const;
};
ClusterSettings cluster_settings(const Topology& topology, int nodes);

/// The metric that marks a result whose nodes ran with KVM. One run may use both accelerators.
inline constexpr const char* kUsedKvmMetric = "used_kvm";

/// The metric with the number of attempts that were discarded because of the host or the lab.
inline constexpr const char* kHostRetriesMetric = "host_retries";

struct CaseResult {
  std::string suite;
  std::string name;
  std::string family;  ///< the category of the case, such as heartbeat, storage, failover or fencing
  std::string guards;  ///< one sentence: what breaks for users if this case fails
  int nodes = 0;
  std::string flavour;  ///< kernel flavour: lab, debug, stock, …
  /// kernel flavour by node number, for the nodes that did not run `flavour`
  std::map<int, std::string> kernels;
  /// The settings of the cluster. They are missing if no cluster was started, and in the results of older
  /// releases.
  std::optional<ClusterSettings> cluster;
  Verdict verdict = Verdict::pass;
  FailureClass failure = FailureClass::none;
  /// The findings of the last attempt, most important first. For a skipped case, this is the reason for the
  /// skip.
  std::vector<Finding> messages;
  /// Number of the parallel lab that ran the case, counted from 1. It is 0 if the run had only one lab.
  int lab = 0;
  uint64_t seed = 0;  ///< random seed of this case; `--seed` with it repeats the case alone
  /// Cache key of the checkpoint (saved VM state) from which the nodes were restored. It is empty if the
  /// nodes booted.
  std::string checkpoint;
  TimePoint started;
  TimePoint ended;
  /// Real time that the case took on the host, including retried attempts. It is zero if unknown.
  Duration host_time{};
  int attempts = 1;
  std::vector<std::string> retry_reasons;  ///< why earlier attempts were discarded
  /// the findings of the attempts that were discarded and retried
  std::vector<Finding> retried_findings = {};
  /// the kernel reports of the attempts that were discarded and retried
  std::vector<CaseKernelReport> retried_reports = {};
  std::vector<Interval> intervals;
  std::vector<CaseKernelReport> kernel_reports;  ///< the kernel's error reports, oldest first
  std::vector<AuditResult> audits;  ///< the results of the audits, in the order in which they ran
  /// The directory of the case's files, relative to the run directory. It is empty if the case never ran.
  std::string dir;
  std::vector<Artefact> artefacts;
  std::string console_tail;  ///< last few kB of the most relevant node's console
  std::string expected;      ///< the reason and a link, if the case is expected to fail
  /// True if the case passed although it is listed as an expected failure. The verdict is then `fail`.
  bool unexpected_pass = false;
  std::map<std::string, double> facts = {};  ///< additional metrics by name, see add_metric()
  /// A description of the kernel builds that the nodes ran. It is empty if the case did not run, and in the
  /// results of older releases.
  std::string kernel_description = {};
  std::vector<Finding> warnings = {};  ///< likely mistakes in the case; they do not change the verdict
  /// How known bugs have affected the case, by the ID of the bug. The values are in judge/bug_effects.h.
  std::map<std::string, std::string> known_bugs = {};
  std::vector<Incident> incidents = {};  ///< one for each death; times count from `started`
  AccelAndClock accel_and_clock = {};    ///< of the last attempt
  bool operator==(const CaseResult&) const = default;

  /// Stores a metric in results.json, verdict.json and junit.xml. A row in report/html/columns.cc adds it to
  /// the HTML report. `key` is snake_case and ends in the unit. A value that is not finite is ignored.
  void add_metric(const std::string& key, double value);
  /// Name in earlier releases.
  void fact(const std::string& key, double value) { add_metric(key, value); }
  std::string full_name() const { return suite + "." + name; }
  /// Returns the directory of the case's files: `dir`, or case_dir_name() if that is empty.
  std::string folder() const;
  Duration duration() const { return ended - started; }
  /// Returns how long the case took in real time, or on the lab's (possibly accelerated) clock if the real
  /// time is unknown.
  Duration waited() const { return host_time == Duration::zero() ? duration() : host_time; }
  /// True for errors and failures, except expected failures.
  bool failed() const {
    return (verdict == Verdict::fail && !failed_as_expected()) || verdict == Verdict::error;
  }
  bool failed_as_expected() const {
    return verdict == Verdict::fail && !expected.empty() && !unexpected_pass;
  }
  /// True if failure rates count this result as a failure, expected or not.
  bool counts_as_failure() const { return verdict == Verdict::fail && !unexpected_pass; }
  /// True if the result is a pass or a fail, as opposed to a skip or an infrastructure error.
  bool has_verdict() const { return verdict == Verdict::pass || verdict == Verdict::fail; }
  /// Returns the label of one of the case's findings: KERNEL, CASE, TIMEOUT, SETUP or INFRA.
  const char* label(const Finding& finding) const;
  /// Returns the label of the first finding.
  const char* label() const;
  /// Label and first message in one line, e.g. "KERNEL: possible recursive locking"; only the class
  /// if there is no message.
  std::string reason() const;
};

/// Returns the directory of a case, "cases/Suite.Name", relative to the run directory. The slashes in the
/// name of a parameterised test are replaced by '_'.
std::string case_dir_name(const std::string& full_name);

struct Shard {
  int index = 0;  ///< GTEST_SHARD_INDEX, from 0
  int total = 1;  ///< GTEST_TOTAL_SHARDS
  bool operator==(const Shard&) const = default;
};

struct KernelInfo {
  std::string flavour;
  std::string version;  ///< kernel version, as printed by `uname -r`
  /// the source package, such as "linux-source-6.1 6.1.192-2", or the path of a source tree
  std::string source;
  std::vector<std::string> series;  ///< file names of the patches applied, in order
  std::string hash;                 ///< cache key of the kernel build
  std::string description = {};  ///< description of the kernel build; empty in the results of older releases
  /// The git commit of a source tree, with "-dirty" if files were edited. It is empty for other sources.
  std::string commit = {};
  bool operator==(const KernelInfo&) const = default;
};

/// The value of RunResult::topology when each case chose its own topology. Result files store this text, so
/// it must not change.
inline constexpr const char* kTopologyPerCase = "as each case asks";

struct RunResult {
  /// Version of results.json and run.json; increase it if older readers would misread them.
  static constexpr int schema = 1;

  std::string id;  ///< name of the run directory
  TimePoint started;
  /// Wall clock minus monotonic clock when the run was made (wall_offset_ns()). Stored, so that a report
  /// written after a reboot shows the same times.
  int64_t wall_offset = 0;
  Duration duration{};
  std::string command;  ///< command that repeats the run exactly: shell-quoted, with seed and topology
  uint64_t seed = 0;
  /// Properties of the host by key, such as os, kernel, cpu, memory and the versions of qemu and libvirt.
  std::map<std::string, std::string> host;
  KernelInfo kernel;
  std::string image_hash;
  std::string accel;  ///< the QEMU accelerator: "kvm" or "tcg"
  std::string topology;
  nlohmann::json topology_values = nlohmann::json::object();  ///< the Topology as JSON (cluster/topology.h)
  Shard shard;
  std::vector<CaseResult> cases;  ///< the results of the cases, in the order in which they ran
  /// The conclusions of repetitions, kernel comparisons or bisections in this run, one line of text each.
  std::vector<std::string> answers;
  /// The conclusions of repetitions, kernel comparisons or bisections as JSON. It is null if the run had
  /// none.
  nlohmann::json statistics;
  /// Why the run stopped before it had all its results; empty if it finished. Such a run never passes.
  std::string unfinished = {};
  /// Conditions of the command line (--no-skips, --rate) that the run does not meet, one line each.
  std::vector<std::string> unmet = {};
  bool operator==(const RunResult&) const = default;

  /// Converts a time of this run to wall time: "2026-11-22T15:50:03.123Z".
  std::string wall(TimePoint t) const;
};

void to_json(nlohmann::json& out, const ClusterSettings& cluster);
void from_json(const nlohmann::json& in, ClusterSettings& cluster);
void to_json(nlohmann::json& out, const CaseResult& result);
void from_json(const nlohmann::json& in, CaseResult& result);
void to_json(nlohmann::json& out, const RunResult& result);
void from_json(const nlohmann::json& in, RunResult& result);
void to_json(nlohmann::json& out, const KernelInfo& kernel);
void from_json(const nlohmann::json& in, KernelInfo& kernel);
void to_json(nlohmann::json& out, const Interval& interval);
void from_json(const nlohmann::json& in, Interval& interval);

}  // namespace o2lab
