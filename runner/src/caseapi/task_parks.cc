// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/task_parks.h"

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "kernel/sleep_module.h"

namespace o2lab {

namespace {

constexpr Duration kParkCommandLimit = 60s;

std::string condition_value(const FaultTrigger& trigger, const std::string& key) {
  for (const std::string& condition : trigger.conditions)
    if (condition.starts_with(key + "=")) return condition.substr(key.size() + 1);
  return "*";
}

}  // namespace

bool can_park_tasks(const Lab& lab) {
  return lab.topology().requirements.modules.contains(kSleepModule);
}

bool arm_park(Node& node, const FaultTrigger& trigger) {
  // The shell's own echo does not name the error.
  const CommandResult result = node.run(
      fmt::format("c='park {} {} {} {}'; echo \"$c\" 2>&- >/proc/o2park || echo \"$c\" | cat >/proc/o2park",
                  trigger.kind, trigger.occurrence, condition_value(trigger, "task"),
                  condition_value(trigger, "via")),
      kParkCommandLimit);
  if (contains(result.err, "write error: No such file")) return false;
  if (contains(result.err, "busy"))
    fail(ErrorKind::input, "fault park: {} has a park already: heal it first", node.name());
  result.check();
  return true;
}

void release_park(Node& node, bool may_reconnect) {
  constexpr const char* kRelease = "echo release >/proc/o2park";
  try {
    try {
      node.sh(kRelease, 2s);
    } catch (const Error& error) {
      // The case may occupy the node's connection with a command that waits for the parked task.
      if (error.kind() != ErrorKind::timeout || !may_reconnect) throw;
      node.start(kRelease)->wait(Deadline::in(kParkCommandLimit)).check();
    }
  } catch (const Error&) {
    if (node.running()) throw;
  }
}

std::optional<std::string> parked_task_in(const std::string& text) {
  constexpr std::string_view kPrefix = "o2sleep: parked ";
  const size_t at = text.find(kPrefix);
  if (at == std::string::npos) return std::nullopt;
  static const Pattern module(R"( \[\w+\]?| < o2sleep_\w+)");
  return module.replace_all(text.substr(at + kPrefix.size()), "");
}

void start_recording_places(const std::vector<Node*>& nodes, const std::vector<std::string>& functions) {
  if (!functions.empty())
    on_each(nodes, [&](Node& node) {
      node.sh(
          fmt::format("for f in {}; do echo calls $f 2>&- >/proc/o2park || :; done", shell_line(functions)),
          kParkCommandLimit + functions.size() * 1s);
    });
  on_each(nodes, [](Node& node) { node.sh("echo record >/proc/o2park", kParkCommandLimit); });
}

std::vector<PlaceVisits> finish_recording_places(Node& node) {
  return parse_place_visits(node.sh("echo release >/proc/o2park && cat /proc/o2park", kParkCommandLimit),
                            node.number());
}

}  // namespace o2lab
