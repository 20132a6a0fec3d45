// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/suite_case.h"

#include <fmt/ranges.h>

#include <fstream>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/text/pattern.h"
#include "base/text/valid_text.h"
#include "caseapi/topology_file.h"
#include "script/script_case.h"
#include "script/suite_nodes.h"
#include "suite/suite_report.h"
#include "suite/xfstests_report.h"
#include "worker/lab_record.h"
#include "worker/node_exec.h"

namespace o2lab {

namespace {

/// Holds the program that this process runs as a case. It is global because a case body takes no arguments.
SuiteProgram& registered_suite_program() {
  static SuiteProgram program;
  return program;
}

std::function<void(CaseResult&)>& test_judge_callback() {
  static std::function<void(CaseResult&)> judge;
  return judge;
}

/// Returns the suite's last output line. Only the end of the file is read, because the file may be large and
/// still growing.
std::string last_output_line(const fs::path& file) {
  constexpr std::streamoff kTailBytes = 4096;
  std::ifstream in(file, std::ios::binary | std::ios::ate);
  if (!in) return {};
  const std::streamoff size = in.tellg();
  in.seekg(std::max<std::streamoff>(0, size - kTailBytes));
  std::string text{std::istreambuf_iterator<char>(in), {}};
  std::string line;
  // Skip the lines in which `o2lab exec` reports how the command ended.
  do {
    while (!text.empty() && std::isspace(static_cast<unsigned char>(text.back())) != 0) text.pop_back();
    const size_t begin = text.rfind('\n') + 1;
    line = text.substr(begin);
    text.resize(begin);
  } while (line.starts_with("o2lab: "));
  return to_truncated_line(line);
}

/// The suite's command, running on one node.
class SuiteCommand {
 public:
  SuiteCommand(const SuiteProgram& program, Lab& lab, Node& node)
      : node_(node),
        dir_(program.dir),
        files_dir_(lab.cluster().plan().log_dir / ("suite-" + node.name())),
        output_(fs::path(files_dir_) += ".log"),
        limit_(program.limit) {
    std::error_code ignored;
    fs::remove(output_, ignored);
    process_ = Process::start(
        {.argv = {fs::read_symlink("/proc/self/exe").native(), "exec", "--lab", current_lab_id(), "--timeout",
                  fmt::format("{:.3f}", to_seconds(limit_)), node.name(), "--",
                  suite_command(program, lab.cluster().size(), node.number())},
         .env = {{"O2LAB_ROOT", repository_root().native()}},
         .out = output_});
  }
  SuiteCommand(const SuiteCommand&) = delete;
  SuiteCommand& operator=(const SuiteCommand&) = delete;
  ~SuiteCommand() { process_->stop_group(2s); }

  std::string last_line() const { return last_output_line(output_); }
  bool ended() {
    if (!status_ && (status_ = process_->poll())) took_ = Clock::now() - begun_;
    return status_.has_value();
  }
  /// Reads the results, puts `prefix` before their names, and applies the known failures.
  TestReport read_report(const CaseSpec& spec, const std::string& prefix) {
    const std::string fetch_error = fetch_written_files(node_, files_dir_);
    TestReport out = read_suite_results({output_, files_dir_, dir_});
    if (!fetch_error.empty())
      out.problems.push_back("the files that it has written are lost: " + fetch_error);
    for (TestResult& one : out.tests) {
      // `prove` names each test by the path that it was given. Strip the suite's directory.
      if (one.name.starts_with(dir_.native() + "/")) one.name.erase(0, dir_.native().size() + 1);
      one.name.insert(0, prefix);
      if (test_judge_callback())
        apply_expected_failures_to_test(one, spec.suite, spec.name, test_judge_callback());
    }
    is_exit_excused_ = status_ && excused_test_explains_exit(out.tests, status_->code, last_line());
    return out;
  }
  /// Fails the case if the command timed out, or if it exited with an error although no test failed.
  void judge(CaseRecord& record, bool tests_failed) const {
    if (!status_ || status_->ok()) return;
    const std::string last = last_line();
    const std::string last_output = last.empty() ? "it printed nothing" : "its last line: " + last;
    if (status_->code == kExitCodeTimedOut && took_ >= limit_)
      record.fail(FailureClass::timeout,
                  fmt::format("{}: the command had not ended after {:.0f} s (--timeout); {}", node_.name(),
                              to_seconds(limit_), last_output));
    else if (!tests_failed && !is_exit_excused_)
      record.fail(FailureClass::expectation, fmt::format("{}: the command ended with {}; {}", node_.name(),
                                                         status_->text(), last_output));
  }
  const Node& node() const { return node_; }

 private:
  Node& node_;
  const fs::path dir_, files_dir_, output_;
  const Duration limit_;
  const TimePoint begun_ = Clock::now();
  std::optional<Process> process_;
  std::optional<ExitStatus> status_;
  Duration took_{};
  bool is_exit_excused_ = false;
};

using Commands = std::vector<std::unique_ptr<SuiteCommand>>;

/// Returns a summary such as "3 of 40 tests failed: a, b, c", or an empty string if no test failed.
std::string failed_tests_summary(const std::vector<TestResult>& tests) {
  constexpr size_t kMaxNames = 5;
  std::vector<std::string> names;
  for (const TestResult& one : tests)
    if (one.outcome == TestResult::Outcome::fail && one.known_failure_reason.empty())
      names.push_back(one.name);
  if (names.empty()) return {};
  const size_t failed = names.size();
  names.resize(std::min(failed, kMaxNames));
  return fmt::format("{} of {} tests failed: {}{}", failed, tests.size(), fmt::join(names, ", "),
                     failed > kMaxNames ? ", …" : "");
}

/// Reads the test results that the suite's command produced on each node, and merges them into one report.
TestReport merged_test_report(const Commands& commands, const CaseSpec& spec) {
  TestReport out;
  for (const auto& one : commands) {
    const std::string node_name = commands.size() > 1 ? one->node().name() : "";
    TestReport report = one->read_report(spec, node_name.empty() ? "" : node_name + "/");
    std::ranges::move(report.tests, std::back_inserter(out.tests));
    for (const std::string& problem : report.problems)
      out.problems.push_back(node_name.empty() ? problem : fmt::format("{}: {}", node_name, problem));
  }
  return out;
}

void run_suite(Lab& lab) {
  constexpr Duration kGracePeriod = 60s;  // time to connect, and to stop a command that timed out
  const SuiteProgram& program = registered_suite_program();
  const fs::path case_dir = lab.cluster().plan().log_dir;
  install_suite(lab, program.dir);
  lab.step(to_truncated_line(program.command));
  Commands commands;
  for (Node* node : lab.nodes())
    if (program.on_all_nodes || node->number() == 1)
      commands.push_back(std::make_unique<SuiteCommand>(program, lab, *node));
  try {
    lab.wait_until("the suite to end", program.limit + kGracePeriod, [&] {
      bool all = true;
      for (const auto& one : commands) all = one->ended() && all;
      // If the case fails during this wait, the report shows the suite's last output line as the current
      // step.
      const std::string last = commands.front()->last_line();
      if (!last.empty()) lab.record().set_step(last);
      return PredicateResult{all, ""};
    });
  } catch (const Error& error) {
    // Keep the results of the tests that have already finished. An interrupt is not the fault of the running
    // test.
    std::vector<TestResult> tests = merged_test_report(commands, lab.spec()).tests;
    if (error.kind() == ErrorKind::infra)
      std::erase_if(tests, [](const TestResult& one) { return one.text == kInterruptedTestMessage; });
    write_tests_json(tests, case_dir);
    throw;
  }
  CaseRecord& record = lab.record();
  record.set_step("");
  const TestReport report = merged_test_report(commands, lab.spec());
  write_tests_json(report.tests, case_dir);
  const std::string failed = failed_tests_summary(report.tests);
  for (const auto& one : commands) one->judge(record, !failed.empty());
  if (!failed.empty()) record.fail(FailureClass::expectation, failed);
  for (const std::string& problem : report.problems) record.fail(FailureClass::expectation, problem);
}

}  // namespace

bool is_summary_of_failed_tests(const std::string& text) {
  static const Pattern count("^[0-9]+ of [0-9]+ tests failed: ");
  return count.find_first(text).has_value();
}

std::vector<CaseResult> without_summary_finding(std::vector<CaseResult> results) {
  const auto is_count = [](const Finding& finding) { return is_summary_of_failed_tests(finding.text); };
  CaseResult& suite = results.front();
  if (results.size() > 1 && std::erase_if(suite.messages, is_count) > 0 && suite.counts_as_failure() &&
      std::ranges::all_of(suite.messages, [](const Finding& one) { return one.kind == FindingKind::note; })) {
    suite.verdict = Verdict::pass;
    suite.failure = FailureClass::none;
  }
  return results;
}

void set_test_judge(std::function<void(CaseResult&)> judge) {
  test_judge_callback() = std::move(judge);
}

std::string register_suite(SuiteProgram program, const fs::path& topology) {
  const Topology nodes = load_topology(topology);
  CaseSpec spec;
  spec.suite = kExternalSuiteName;
  spec.name = camel_case(program.dir.filename().native());
  if (spec.name.empty()) spec.name = "Program";
  spec.file = program.dir.native();
  spec.line = 1;
  spec.guards = to_truncated_line(program.command) + " succeeds";
  spec.topology = topology.native();
  spec.nodes = nodes.nodes;
  spec.volumes = nodes.volumes;
  spec.fence_method = nodes.fence_method;
  spec.real_time = true;  // the program uses the host's clock
  registered_suite_program() = std::move(program);
  std::string full_name = spec.suite + "." + spec.name;
  register_case(std::move(spec), run_suite, {});
  return full_name;
}

}  // namespace o2lab
