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
#include "judge/audit_result.h"

namespace o2lab {

struct Topology;

/// How a case ended. error: the lab failed, so there is no verdict on the kernel; totals count it as failed.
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
  lab,              ///< the lab itself failed
};

const char* name_of(FindingKind kind);
/// Throws std::invalid_argument for an unknown name.
FindingKind finding_kind_named(const std::string& name);

/// Returns the suffix " (while: STEP)" for the text of a finding, or an empty string if there is no step.
std::string step_suffix(const std::string& step);

/// A problem with a case, or a remark. Reports work with the structured fields; `text` is only for display.
struct Finding {
  std::string text;       ///< may have several lines; the first must make sense alone
  std::string file = {};  ///< source file; empty if there is none
  int line = 0;           ///< from 1; 0 if there is none
  FindingKind kind = FindingKind::note;
  std::vector<int> nodes = {};           ///< nodes involved
  std::optional<TimePoint> at = {};      ///< when it went wrong
  std::string expected = {}, seen = {};  ///< expected and actual value, if they were compared
  std::string step = {};                 ///< step of the case at that time
  std::string audit = {};                ///< name of the audit that found it
  /// True if data is lost or damaged, or differs between nodes. Such a finding is valid even if the nodes
  /// lagged behind the lab clock. Not stored.
  bool of_data = false;
  /// The wording that earlier releases had for this finding, if `text` differs from it. Patterns in bug.toml
  /// and expected.toml match either text.
  std::string legacy_text = {};
  bool operator==(const Finding&) const = default;
  /// "cases/fencing.cc:31", or empty.
  std::string place() const;
};

/// A measured time and its bounds.
struct Interval {
  std::string name;                  ///< "node2: disk path hung to reset"
  std::optional<Duration> measured;  ///< empty if its end was never seen, which is not ok
  std::optional<Duration> lower;     ///< lower bound; empty if there is none
  std::optional<Duration> upper;     ///< upper bound; empty if there is none
  bool ok = true;
  bool operator==(const Interval&) const = default;
};

/// Makes an Interval and sets `ok`: it was measured and is within its bounds (inclusive).
Interval make_interval(std::string name, std::optional<Duration> measured, std::optional<Duration> lower,
                       std::optional<Duration> upper);

/// A report of a kernel under test, as stored: WARN, BUG, Oops, lockdep, KASAN, hung task.
struct CaseKernelReport {
  int node = 0;  ///< from 1
  TimePoint at;
  std::string kind;   ///< snake_case: warning, bug, oops, lockdep, kasan, hung_task, panic, …
  std::string title;  ///< the line that names the problem
  std::string text;   ///< full text; each line ends in \n
  bool operator==(const CaseKernelReport&) const = default;
};

/// A file that a case produced, linked in the report.
struct Artefact {
  std::string label;  ///< "node1 console", "dmesg", "network", "disk log"
  std::string path;   ///< relative to the run directory
  bool operator==(const Artefact&) const = default;
};

/// Cluster settings of a case; measured times depend on them.
struct ClusterSettings {
  std::string topology;  ///< name of the file in lab/
  int nodes = 0;
  std::string mode;                                               ///< heartbeat mode: name_of(HeartbeatMode)
  unsigned dead_threshold = 0;                                    ///< in heartbeat samples
  Duration heartbeat_period{};                                    ///< time between samples
  Duration idle_timeout{}, keepalive_delay{}, reconnect_delay{};  ///< o2net timeouts
  std::string other_stack{};  ///< settings of a stack to which the o2cb fields above do not apply, else empty
  std::string stack_name{};   ///< empty if an older version stored the result
  bool operator==(const ClusterSettings&) const = default;
  /// File system, stack and timeouts: "ocfs2 on o2cb, heartbeat threshold 31, idle timeout 30 s".
  std::string setup() const;
  /// "threshold 4, idle 4 s": the settings that decide how long detection and recovery take.
  std::string timeouts() const;
  /// All settings in one line.
  std::string text() const;
};
ClusterSettings cluster_settings(const Topology& topology, int nodes);

struct CaseResult {
  std::string suite;
  std::string name;
  std::string family;  ///< heartbeat, storage, membership, failover, fencing, …
  std::string guards;  ///< one sentence: what breaks for users if this case fails
  int nodes = 0;
  std::string flavour;                 ///< kernel flavour: lab, debug, stock, …
  std::map<int, std::string> kernels;  ///< flavour of the nodes that ran a different kernel
  /// Empty if no cluster was started or an older version stored the result.
  std::optional<ClusterSettings> cluster;
  Verdict verdict = Verdict::pass;
  FailureClass failure = FailureClass::none;
  std::vector<Finding> messages;  ///< from the last attempt, most important first; for a skip, its reason
  int lab = 0;                    ///< number of the lab that ran it, from 1; 0 if the run had only one lab
  uint64_t seed = 0;              ///< random seed of this case; `--seed` with it repeats the case alone
  std::string checkpoint;         ///< key of the checkpoint that the nodes started from; empty if they booted
  TimePoint started;
  TimePoint ended;
  Duration host_time{};  ///< duration on the host's clock, with earlier attempts; zero if unknown
  int attempts = 1;
  std::vector<std::string> retry_reasons;              ///< why earlier attempts were discarded
  std::vector<Finding> retried_findings = {};          ///< the findings of those attempts
  std::vector<CaseKernelReport> retried_reports = {};  ///< the kernel reports of those attempts
  std::vector<Interval> intervals;
  std::vector<CaseKernelReport> kernel_reports;  ///< oldest first
  std::vector<AuditResult> audits;               ///< in the order they ran
  std::string dir;  ///< directory relative to the run directory; empty if the case never ran (see folder())
  std::vector<Artefact> artefacts;
  std::string console_tail;      ///< last few kB of the most relevant node's console
  std::string expected;          ///< reason and link from cases/expected.toml if the case is expected to fail
  bool unexpected_pass = false;  ///< it passed although it was expected to fail; its verdict is then fail
  std::map<std::string, double> facts = {};  ///< additional metrics by name, see add_metric()
  /// describe() of the kernels that the nodes ran. Empty if the case did not run or an older version stored
  /// it.
  std::string kernel_description = {};
  std::vector<Finding> warnings = {};  ///< likely mistakes in the case; they do not change the verdict
  bool operator==(const CaseResult&) const = default;

  /// Stores a metric in results.json, verdict.json and junit.xml. A row in report/columns.cc adds it to the
  /// HTML report. `key` is snake_case and ends in the unit. A value that is not finite is ignored.
  void fact(const std::string& key, double value);
  //ALIAS /// Name in earlier releases.
  //ALIAS void fact(const std::string& key, double value) { add_metric(key, value); }
  std::string full_name() const { return suite + "." + name; }
  /// Returns the directory of the case's files: `dir`, or case_dir_name() if that is empty.
  std::string folder() const;
  Duration duration() const { return ended - started; }
  /// Returns how long the user waited for the case: the host time if it is known, else the lab time.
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
  /// Failure class and first message in one line, e.g. "KERNEL: possible recursive locking"; only the class
  /// if there is no message.
  std::string reason() const;
};

/// "cases/Suite.Name", relative to the run directory; slashes of parameterised tests become '_'.
std::string case_dir_name(const std::string& full_name);

struct Shard {
  int index = 0;  ///< GTEST_SHARD_INDEX, from 0
  int total = 1;  ///< GTEST_TOTAL_SHARDS
  bool operator==(const Shard&) const = default;
};

struct KernelInfo {
  std::string flavour;
  std::string version;              ///< uname -r
  std::string source;               ///< "linux-source-6.1 6.1.192-2", or the path of a tree
  std::vector<std::string> series;  ///< file names of the patches applied, in order
  std::string hash;                 ///< cache key of the kernel build
  std::string description = {};     ///< describe() of the build; empty if an older version stored the run
  bool operator==(const KernelInfo&) const = default;
};

/// Topology of a run in which each case has its own. Stored in results, so the text must not change.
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
  std::map<std::string, std::string> host;  ///< name, os, kernel, cpu, cpus, memory, qemu, libvirt, o2lab, …
  KernelInfo kernel;
  std::string image_hash;
  std::string accel;  ///< kvm or tcg
  std::string topology;
  nlohmann::json topology_values = nlohmann::json::object();  ///< the Topology as JSON (cluster/topology.h)
  Shard shard;
  std::vector<CaseResult> cases;     ///< in the order they ran
  std::vector<std::string> answers;  ///< results of repetitions, comparisons or bisections, one line each
  /// `answers` in machine-readable form; null if there are none.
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
