// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/events/node_commands.h"

#include <algorithm>

#include "base/text/strings.h"

namespace o2lab {
namespace {

LoggedCommand command_of_event(const Event& event) {
  const nlohmann::json status = event.fields.value("status", nlohmann::json());
  return {.nodes = {event.node},
          .command = event.fields.value("command", ""),
          .started = event.at - event.fields.value("ms", int64_t{0}) * 1ms,
          .ended = event.at,
          .exit_code = status.is_number() ? std::optional(status.get<int>()) : std::nullopt,
          .output = event.fields.value("output", std::vector<std::string>())};
}

bool has_same_outcome(const LoggedCommand& one, const LoggedCommand& other) {
  return one.exit_code == other.exit_code && one.output == other.output;
}

/// Searches the last commands, as long as they have the same text as `next`. The limit allows for one on each
/// node, and keeps a long loop from taking quadratic time.
template <class Predicate>
LoggedCommand* find_among_same_commands(std::vector<LoggedCommand>& earlier, const LoggedCommand& next,
                                        Predicate wanted) {
  const auto end = earlier.rbegin() + std::min<ptrdiff_t>(std::ssize(earlier), 16);
  for (auto one = earlier.rbegin(); one != end && one->command == next.command; ++one)
    if (wanted(*one)) return &*one;
  return nullptr;
}

}  // namespace

std::vector<LoggedCommand> commands_started_between(const std::vector<Event>& events, TimePoint from,
                                                    TimePoint to) {
  std::vector<LoggedCommand> all, without_repeats, out;
  bool is_step_of_script = false;
  for (const Event& event : events) {
    if (event.is(event_type::kCaseStep)) is_step_of_script = event.fields.contains("line");
    if (event.is(event_type::kSshCommand) && (!is_step_of_script || event.fields.contains("by_user")))
      if (LoggedCommand one = command_of_event(event); one.started >= from && one.started <= to)
        all.push_back(std::move(one));
  }
  std::ranges::stable_sort(all, {}, &LoggedCommand::started);
  std::vector<TimePoint> steps;
  for (const Event& event : events)
    if (event.is(event_type::kCaseStep)) steps.push_back(event.at);
  const auto step_of = [&](const LoggedCommand& one) { return std::ranges::upper_bound(steps, one.started); };
  for (LoggedCommand& next : all) {
    LoggedCommand* earlier = find_among_same_commands(
        without_repeats, next, [&](const LoggedCommand& one) { return one.nodes == next.nodes; });
    if (earlier != nullptr && step_of(*earlier) != step_of(next) && !has_same_outcome(*earlier, next))
      earlier = nullptr;
    if (earlier != nullptr) next.times += earlier->times;
    (earlier != nullptr ? *earlier : without_repeats.emplace_back()) = std::move(next);
  }
  for (LoggedCommand& next : without_repeats) {
    LoggedCommand* twin = find_among_same_commands(out, next, [&](const LoggedCommand& one) {
      return has_same_outcome(one, next) && one.times == next.times &&
             std::chrono::abs(one.ended - next.ended) < 1s;
    });
    if (twin != nullptr)
      twin->nodes.merge(next.nodes);
    else
      out.push_back(std::move(next));
  }
  return out;
}

bool is_advice_after_error(const std::string& line) {
  return contains(line, "dmesg(1) may have more information") || line.ends_with("' for more information.");
}

}  // namespace o2lab
