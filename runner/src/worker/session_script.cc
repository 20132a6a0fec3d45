// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/session_script.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/shell_words.h"
#include "base/text/valid_text.h"
#include "caseapi/setting_values.h"
#include "caseapi/topology_file.h"
#include "judge/events/case_deaths.h"
#include "ssh/remote_shell.h"
#include "stack/o2cb_import.h"

namespace o2lab {
namespace {

/// Paths are made absolute, because the script is not in the directory in which the user has typed them.
std::string session_script_header(const CaseSpec& spec, const RecordedSession& session,
                                  Duration longest_time) {
  std::string out = "#!/bin/bash\n";
  const auto add = [&](const std::string& name, const std::string& value) {
    out += fmt::format("# {}: {}\n", name, to_truncated_line(value, 4096));
  };
  add("Guards", "the steps of an interactive session");
  std::vector<std::string> topology{spec.topology};
  if (!has_topology(spec.topology)) {
    topology.clear();
    for (const fs::path& file : topology_files_in(spec.topology)) topology.push_back(fs::absolute(file));
  }
  add("Topology", fmt::format("{}", fmt::join(topology, ",")));
  add("Nodes", std::to_string(spec.nodes));
  add("Stack", effective_stack(spec));
  add("Fs", spec.file_system);
  if (spec.storage != Topology().storage) add("Storage", spec.storage);
  if (spec.ready != Ready::mounted) add("Ready", name_of(spec.ready));
  for (const SettingValue& value : spec.settings)
    if (value.name != "Nodes")
      add(value.name, value.name == "DiskImage" ? path_of(value).native() : value.text);
  if (!session.is_in_real_time) add("Clock", "auto");
  if (longest_time > 5min)
    add("Timeout", std::to_string(std::min<int64_t>(3 * longest_time / 1s, 7 * 86400)));
  return out;
}

/// Returns the deaths that neither the user nor a fault has announced.
std::vector<const Event*> undeclared_deaths(const std::vector<Event>& events) {
  const std::vector<const Event*> deaths = find_death_events(events);
  std::vector<const Event*> out;
  std::set<int> announced;
  for (const Event& event : events) {
    if (event.is(event_type::kExpectedDeath) || event.is(event_type::kPowerCut)) announced.insert(event.node);
    if (event.is(event_type::kNodeDied) && announced.erase(event.node) == 0 &&
        std::ranges::count(deaths, &event) > 0)
      out.push_back(&event);
  }
  return out;
}

class SessionScriptBody {
 public:
  SessionScriptBody(const RecordedSession& session, const std::vector<Event>& events)
      : session_(session), events_(events), deaths_(undeclared_deaths(events)) {
    const std::vector<SessionStep>& steps = session.steps;
    if (steps.empty()) return;
    now_ = steps.front().began;
    for (size_t i = 0; i < steps.size(); ++i) {
      const TimePoint next = i + 1 < steps.size() ? steps[i + 1].began : session.ended;
      // A node can be expected to die only once it runs.
      const bool boots =
          steps[i].line.starts_with("fault power-on ") || steps[i].line.starts_with("fault reset ");
      if (!boots) declare_deaths_after(steps[i]);
      add_step(steps[i], next);
      if (boots) declare_deaths_after(steps[i]);
      wait_until(steps[i].began, next);
    }
  }
  const std::string& text() const { return text_; }
  /// Returns how long the steps and the pauses of the script have taken in the session.
  Duration duration() const { return duration_; }

 private:
  static bool is_comment(const SessionStep& step) { return step.line.starts_with('#'); }

  /// A death is declared before the last fault that precedes it, or else before the last command. The times
  /// of a repetition differ, and so a later declaration could come too late.
  void declare_deaths_after(const SessionStep& step) {
    for (const Event* death : deaths_) {
      const SessionStep *last = nullptr, *last_fault = nullptr;
      for (const SessionStep& one : session_.steps) {
        if (one.began > death->at) break;
        last = &one;
        if (one.line.starts_with("fault ")) last_fault = &one;
      }
      if ((last_fault != nullptr ? last_fault : last) != &step) continue;
      text_ += fmt::format("expect_death node{} {} {}\n", death->node, death->fields.value("cause", ""),
                           (death->at - step.began + session_.settling_time) / 1s);
    }
  }

  void add_step(const SessionStep& step, TimePoint next) {
    std::string line = step.line;
    if (step.input_file && step.input_file->empty())
      text_ += "# The input of the next command was typed, or too large to keep.\n";
    if (step.input_file && !step.input_file->empty())
      line += fmt::format(" <\"$(dirname \"$0\")/{}\"", *step.input_file);
    faults_end_ = std::max(faults_end_, step.began + step.lasts);
    if (is_comment(step)) {
      text_ += to_truncated_line(line, 400) + "\n";
    } else if (!step.ended || *step.ended > next) {
      text_ += fmt::format("{{ {} || true; }} & # {}\n", line,
                           step.ended ? "ran beside the next step" : "did not finish");
    } else {
      text_ += step.status == 0 ? line + "\n" : fmt::format("{} || true # exit {}\n", line, step.status);
      add_mounts_by_lab(step);
      advance_to(*step.ended);
    }
  }

  void add_mounts_by_lab(const SessionStep& step) {
    if (!step.line.starts_with("fault ")) return;
    for (const Event& event : events_)
      if (event.is(event_type::kSshCommand) && event.at >= step.began && event.at <= *step.ended &&
          event.fields.value("command", "") == shorten(session_.mount_command) &&
          event.fields.value("status", nlohmann::json()) == 0)
        text_ += shell_line({fmt::format("node{}", event.node), session_.mount_command}) + "\n";
  }

  /// Repeats the pause from the step that began at `from` until the next one.
  void wait_until(TimePoint from, TimePoint next) {
    for (const Event* death : deaths_) {
      if (death->at < from || death->at >= next) continue;
      text_ += fmt::format("wait_for_death node{}\n", death->node);
      advance_to(death->at);
    }
    const auto pause = std::chrono::round<std::chrono::seconds>(
        std::min(next, std::max(now_, faults_end_) + session_.settling_time) - now_);
    if (pause > 0s) text_ += fmt::format("sleep {}\n", pause.count());
    duration_ += pause;
    now_ = next;
  }

  void advance_to(TimePoint at) {
    duration_ += std::max(at, now_) - now_;
    now_ = std::max(at, now_);
  }

  const RecordedSession& session_;
  const std::vector<Event>& events_;
  const std::vector<const Event*> deaths_;
  std::string text_;
  TimePoint now_, faults_end_;
  Duration duration_{};
};

}  // namespace

std::string session_script(const CaseSpec& spec, const RecordedSession& session,
                           const std::vector<Event>& events) {
  const SessionScriptBody body(session, events);
  return session_script_header(spec, session, body.duration()) + "\n" +
         (body.text().empty() ? "true # the session had no steps\n" : body.text());
}

}  // namespace o2lab
