// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/failure/failure_story.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "judge/events/injected_faults.h"
#include "judge/events/node_commands.h"
#include "judge/events/node_lines.h"
#include "judge/failure/finding_id.h"
#include "judge/failure/headline.h"

namespace o2lab {
namespace {

/// The console, SSH and the steps of a script reach the runner by different paths, so their order is not
/// exact.
constexpr Duration kEvidenceTimeMargin = 100ms;

/// The console does not show the level of a message.
bool looks_like_kernel_error(const std::string& text) {
  static const Pattern words(R"(error|fail|fatal|corrupt|invalid|assertion|unable|cannot|can't|could not)");
  return words.find_first(lower_case(text.substr(0, 400))).has_value();
}

class FailureStory {
 public:
  FailureStory(const CaseResult& result, const std::vector<Event>& events, TimePoint failed_at,
               const std::string& headline)
      : result_(result), events_(events), failed_at_(failed_at), headline_(headline) {
    for (const Event& event : events) {
      if (event.at > failed_at) break;
      if (event.is(event_type::kCaseBodyStarted)) body_began_ = step_began_ = event.at;
      if (event.is(event_type::kAuditsStarted)) body_ended_ = event.at;
      if (!event.is(event_type::kCaseStep)) continue;
      step_began_ = event.at;
      is_script_ = is_script_ || event.fields.contains("line");
    }
  }

  std::vector<std::string> lines() {
    add_commands();
    add_output_of_failed_command();
    const std::vector<InjectedFault> faults = faults_injected_until(events_, failed_at_);
    add_faults(faults);
    add_deaths_and_expectations(faults);
    if (const CaseKernelReport* report = failing_report_of(result_))
      add_errors_before(*report);
    else
      add_node_lines_of_step();
    std::ranges::stable_sort(lines_, {}, &Line::at);
    std::vector<std::string> out;
    for (const auto& [at, text] : lines_) {
      const double seconds = to_seconds(at - failed_at_);
      out.push_back(fmt::format("{:6.1f} {}", std::abs(seconds) < 0.05 ? 0 : seconds, text));
    }
    if (omitted_node_lines_ > 0)
      out.push_back(fmt::format("case.log has {} more of the nodes' lines", omitted_node_lines_));
    return out;
  }

 private:
  struct Line {
    TimePoint at;
    std::string text;
  };

  /// The steps of a script are single commands, whereas a step of a C++ case explains itself.
  void add_commands() {
    if (!body_began_) return;
    std::vector<LoggedCommand> commands = commands_started_between(
        events_, is_script_ ? *body_began_ : *step_began_, body_ended_.value_or(failed_at_));
    const auto has_ended = [&](const LoggedCommand& one) {
      return one.exit_code && one.ended <= failed_at_ + kEvidenceTimeMargin;
    };
    // The headline of a failed command has its outcome too.
    while (!commands.empty() && has_ended(commands.back()) &&
           result_.messages.front().kind != FindingKind::kernel_report &&
           quotes_command(headline_, commands.back().command))
      commands.pop_back();
    const ptrdiff_t max_commands = is_script_ ? 5 : 3;
    commands.erase(commands.begin(), commands.end() - std::min(std::ssize(commands), max_commands));
    for (const LoggedCommand& one : commands) {
      const std::string nodes = fmt::format("node{}", fmt::join(one.nodes, ",node"));
      const std::string verb = has_ended(one) ? "ran" : "began and did not finish";
      const std::string times = one.times > 1 ? fmt::format(" for the last of {} times", one.times) : "";
      lines_.push_back({one.started, &one == &commands.back() && quotes_command(headline_, one.command)
                                         ? fmt::format("{} {} that command{}", nodes, verb, times)
                                         : fmt::format("{} {}{}: {}", nodes, verb, times, one.command)});
      if (has_ended(one)) add_outcome(one, nodes);
    }
  }

  void add_outcome(const LoggedCommand& command, const std::string& nodes) {
    const TimePoint at = std::min(command.ended, failed_at_);
    for (const std::string& line : command.output) {
      // A log that is read twice has the same lines again, whereas a single line is a result to compare.
      const Line printed{at, fmt::format("{} printed: {}", nodes, line)};
      if (command.output.size() == 1 || line == "..." ||
          std::ranges::count(lines_, printed.text, &Line::text) == 0)
        lines_.push_back(printed);
      quoted_output_.insert(line);
    }
    if (command.exit_code != 0 || (command.output.empty() && at - command.started > 2s))
      lines_.push_back({at, fmt::format("{} returned exit {}", nodes, *command.exit_code)});
  }

  void add_output_of_failed_command() {
    for (const Event& event : events_) {
      if (!event.is(event_type::kFailedCommandOutput) || event.at != result_.messages.front().at) continue;
      for (const std::string& line : event.fields.value("lines", std::vector<std::string>()))
        if (!contains(headline_, line) && !quoted_output_.contains(line) && !is_advice_after_error(line))
          lines_.push_back({failed_at_, "the failed command printed: " + line});
    }
  }

  void add_faults(const std::vector<InjectedFault>& faults) {
    constexpr int kMaxInForce = 16, kMaxEnded = 3;
    int in_force = 0, ended = 0;
    for (auto one = faults.rbegin(); one != faults.rend(); ++one) {
      if (one->to ? ++ended > kMaxEnded : ++in_force > kMaxInForce) continue;
      const std::string state = !one->to                ? "fault in force"
                                : *one->to == one->from ? "fault"
                                                        : "fault for " + human(*one->to - one->from);
      lines_.push_back({one->from, fmt::format("{}: {}", state, one->text)});
    }
  }

  void add_deaths_and_expectations(const std::vector<InjectedFault>& faults) {
    const Finding& first = result_.messages.front();
    std::map<int, const Event*> dead;
    std::vector<const Event*> pending;
    for (const Event& event : events_) {
      if (event.at > failed_at_) break;
      if (event.is(event_type::kPowerOn)) dead.erase(event.node);
      if (event.is(event_type::kExpectedDeath) && candidates_of(event).front() == event.node)
        pending.push_back(&event);
      if (!event.is(event_type::kNodeDied)) continue;
      dead[event.node] = &event;
      std::erase_if(pending,
                    [&](const Event* one) { return std::ranges::count(candidates_of(*one), event.node); });
    }
    const auto is_stopped = [&](int node) {
      return std::ranges::any_of(
          faults, [&](const InjectedFault& one) { return one.stops_node && one.node == node && !one.to; });
    };
    for (const auto& [node, death] : dead)
      if (!is_stopped(node) && death->at != failed_at_ && death->at < body_ended_.value_or(failed_at_))
        lines_.push_back(
            {death->at, fmt::format("node{} died by {}", node, death->fields.value("cause", ""))});
    for (const Event* one : pending)
      if (!is_stopped(one->node) &&
          (first.kind != FindingKind::missing_death || first.nodes != candidates_of(*one)))
        lines_.push_back(
            {one->at, fmt::format("expected: node{} dies by {} within {}",
                                  fmt::join(candidates_of(*one), " or node"), one->fields.value("cause", ""),
                                  human(Duration(one->fields.value("to_ns", int64_t{0}))))});
  }

  static std::vector<int> candidates_of(const Event& expected_death) {
    return expected_death.fields.value("one_of", std::vector<int>{expected_death.node});
  }

  /// The cause of a crash often precedes it by seconds, and lies outside its stack.
  void add_errors_before(const CaseKernelReport& report) {
    TimePoint from = report.at - 2min;
    for (const Event& event : events_)
      if (event.is(event_type::kPowerOn) && event.node == report.node && event.at < report.at)
        from = std::max(from, event.at);
    std::vector<NodeLine> lines = node_lines(events_);
    std::erase_if(lines, [&](const NodeLine& line) {
      return line.node != report.node || line.program != "kernel" || line.at < from || line.at > report.at ||
             !looks_like_kernel_error(line.text) || contains(report.text, line.text);
    });
    add_last_node_lines(lines);
  }

  void add_node_lines_of_step() {
    const TimePoint from = step_began_ ? *step_began_ - kEvidenceTimeMargin : result_.started;
    std::vector<NodeLine> lines = node_lines(events_);
    std::erase_if(lines, [&](const NodeLine& line) {
      return line.at < from || line.at > failed_at_ + kEvidenceTimeMargin || line.program == "console" ||
             contains(headline_, line.text);
    });
    for (NodeLine& line : lines) line.at = std::min(line.at, failed_at_);
    add_last_node_lines(lines);
  }

  /// Of the lines of a node that differ only in their times or addresses, the last one is kept.
  void add_last_node_lines(const std::vector<NodeLine>& lines) {
    constexpr int kMaxLinesOfSource = 6;
    constexpr size_t kMaxLines = 16;
    // Daemons log much more than kernels, and must not displace their lines.
    std::map<int, int> count_by_kernel;
    int daemon_count = 0;
    std::set<std::pair<int, std::string>> seen;
    std::vector<Line> newest_first;
    for (auto line = lines.rbegin(); line != lines.rend(); ++line) {
      int& count = line->program == "kernel" ? count_by_kernel[line->node] : daemon_count;
      if (count == kMaxLinesOfSource || newest_first.size() == kMaxLines ||
          !seen.emplace(line->node, mask_numbers(line->text.substr(0, 400))).second) {
        ++omitted_node_lines_;
        continue;
      }
      ++count;
      newest_first.push_back({line->at, fmt::format("node{} {}: {}", line->node, line->program, line->text)});
    }
    lines_.insert(lines_.end(), newest_first.rbegin(), newest_first.rend());
  }

  const CaseResult& result_;
  const std::vector<Event>& events_;
  const TimePoint failed_at_;
  const std::string& headline_;
  std::optional<TimePoint> body_began_, body_ended_, step_began_;
  bool is_script_ = false;
  std::vector<Line> lines_;
  std::set<std::string> quoted_output_;
  int omitted_node_lines_ = 0;
};

std::string without_shell_quoting(std::string_view text) {
  std::string out(text);
  for (size_t at = 0; (at = out.find("\\n", at)) != std::string::npos;) out.erase(at, 2);
  std::erase_if(out, [](char c) { return contains("'\"\\ \t\n", std::string_view(&c, 1)); });
  return out;
}

}  // namespace

std::vector<std::string> story_of_failure(const CaseResult& result, const std::vector<Event>& events,
                                          TimePoint failed_at, const std::string& headline) {
  return FailureStory(result, events, failed_at, headline).lines();
}

bool quotes_command(std::string_view text, std::string_view command) {
  return contains(without_shell_quoting(text), without_shell_quoting(command.substr(0, 100)));
}

}  // namespace o2lab
