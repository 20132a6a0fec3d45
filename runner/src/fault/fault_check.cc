// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/fault_check.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

struct FaultOption {
  const char* name;
  bool (*is_given)(const FaultRequest&);
  void (*remove)(FaultRequest&) = nullptr;
};

template <auto Member>
constexpr FaultOption request_option(const char* name) {
  return {name, [](const FaultRequest& request) { return request.*Member != FaultRequest().*Member; },
          [](FaultRequest& request) { request.*Member = {}; }};
}

template <auto Member>
constexpr FaultOption trigger_option(const char* name) {
  return {name,
          [](const FaultRequest& request) { return request.trigger.*Member != FaultTrigger().*Member; }};
}

template <FaultTrigger::Moment Moment>
constexpr FaultOption moment_option(const char* name) {
  return {name, [](const FaultRequest& request) {
            return request.has_trigger() && request.trigger.moment == Moment;
          }};
}

constexpr FaultOption kFaultOptions[] = {
    moment_option<FaultTrigger::Moment::before>("--before"),
    moment_option<FaultTrigger::Moment::after>("--after"),
    moment_option<FaultTrigger::Moment::before_write>("--before-write"),
    moment_option<FaultTrigger::Moment::at_place>("--at"),
    trigger_option<&FaultTrigger::is_reply>("--reply"),
    trigger_option<&FaultTrigger::occurrence>("--nth"),
    trigger_option<&FaultTrigger::sender>("--from"),
    trigger_option<&FaultTrigger::receiver>("--to"),
    trigger_option<&FaultTrigger::conditions>("--with"),
    trigger_option<&FaultTrigger::is_in_section>("--in-section"),
    trigger_option<&FaultTrigger::holds_rivals>("--rivals"),
    trigger_option<&FaultTrigger::recovery_master>("--recovery-master"),
    request_option<&FaultRequest::by>("--by"),
    request_option<&FaultRequest::jitter>("--jitter"),
    request_option<&FaultRequest::duration>("--for"),
    request_option<&FaultRequest::percent>("--percent"),
    request_option<&FaultRequest::rate>("--rate"),
    request_option<&FaultRequest::left_mib>("--left"),
    request_option<&FaultRequest::one_way>("--one-way"),
    request_option<&FaultRequest::both_ends>("--both-ends"),
    request_option<&FaultRequest::corosync_link>("--link"),
    request_option<&FaultRequest::reads>("--reads"),
    request_option<&FaultRequest::writes>("--writes"),
    request_option<&FaultRequest::heartbeat>("--heartbeat"),
    request_option<&FaultRequest::data>("--data"),
    request_option<&FaultRequest::volume>("--volume"),
    request_option<&FaultRequest::path>("--path"),
    request_option<&FaultRequest::size>("--size"),
    request_option<&FaultRequest::no_mount>("--no-mount"),
    request_option<&FaultRequest::before_fence>("--before-fence"),
    request_option<&FaultRequest::clock_jumps>("--clock-jumps"),
    request_option<&FaultRequest::may_miss>("--may-miss"),
    request_option<&FaultRequest::cause>("--cause"),
    request_option<&FaultRequest::one_of>("--one-of"),
    request_option<&FaultRequest::audit>("--audit"),
    {"--text", [](const FaultRequest& request) { return !trimmed(request.text).empty(); }}};

/// Returns whether the release c748819 has accepted this option for this request. These lists never grow.
bool was_accepted_by_release(const FaultRequest& request, const std::string& option) {
  const auto is_among = [](const std::string& word, const char* words) {
    return std::ranges::count(split_words(words), word) > 0;
  };
  if (!is_among(
          request.name,
          "kill power-on power-cut reset panic reboot power-down pause cpu memory clock clock-drift unlock-sleep cut drop delay "
          "reset-connections fence-hang fence-fail hold wait disk-hang disk-fail disk-delay disk-rate disk-stale disk-drop "
          "disk-corrupt disk-grow sequence expect-death expect-report expect-audit") ||
      (request.has_trigger() && !is_among(request.name, "kill hold")))
    return false;
  if (option == "--by") return !request.has_trigger() && !request.is_fence_fault();
  if (option == "--percent") return !request.is_fence_fault() && request.name != "unlock-sleep";
  if (option == "--jitter") return request.by.has_value() && request.name != "unlock-sleep";
  return is_among(option, "--rate --left --cause");
}

std::string remedy_for_option(const FaultKind& kind, const std::string& option) {
  std::vector<std::string> takers, alternatives;
  for (const FaultKind& other : fault_kinds()) {
    if (!other.takes(option)) continue;
    if (other.name == std::string_view(kind.name))
      return kind.has_trigger() ? "remove it, or remove the trigger"
                                : "add a trigger, such as --before MESSAGE";
    if (std::ranges::count(takers, other.name) == 0) takers.emplace_back(other.name);
    const bool is_related = kind.target == FaultKind::Target::link || kind.target == FaultKind::Target::disk;
    if (is_related && other.target == kind.target && contains(other.required, option))
      alternatives.emplace_back(other.name);
  }
  if (!alternatives.empty()) return fmt::format("use the fault {}", fmt::join(alternatives, " or "));
  if (option == "--by" && kind.has_duration()) return "--for limits its duration";
  if (option == "--for") return "remove it, because the fault has no duration";
  return fmt::format("it applies only to {}", fmt::join(takers, ", "));
}

std::string ineffective_option_text(const FaultKind& kind, const std::string& option) {
  return fmt::format("fault {}: {} has no effect on this fault: {}", kind.name, option,
                     remedy_for_option(kind, option));
}

void check_fault_nodes(const FaultKind& kind, const FaultRequest& request) {
  if (kind.target == FaultKind::Target::all) {
    if (request.nodes.empty()) return;
    fail(ErrorKind::input, "fault {}: {}", kind.name,
         kind.has_trigger() ? "name the nodes with --from and --to"
                            : "this fault applies to all nodes: do not name a node");
  }
  if (request.nodes.empty() && (request.victim.empty() || !kind.takes("--after")))
    fail(ErrorKind::input, "fault {}: name a node, for example node2", kind.name);
  if (request.trigger != FaultTrigger() && request.nodes.size() > 1)
    fail(ErrorKind::input, "fault {} {}: name only one node", kind.name, request.trigger.options());
}

}  // namespace

const FaultKind& check_fault_options(const FaultRequest& request) {
  const FaultKind& kind = fault_kind_of(request);
  for (const FaultOption& option : kFaultOptions)
    if (option.is_given(request) && !kind.takes(option.name))
      fail(ErrorKind::input, "{}", ineffective_option_text(kind, option.name));
  check_fault_nodes(kind, request);
  for (const FaultOption& option : kFaultOptions)
    if (!option.is_given(request) && std::ranges::count(split_words(kind.required), option.name) > 0)
      fail(ErrorKind::input, "fault {}: needs {}: {}", kind.name, option.name, kind.description);
  return kind;
}

FaultCommand check_fault_command(const FaultRequest& request) {
  FaultCommand out{fault_kind_of(request), request, {}};
  for (const FaultOption& option : kFaultOptions) {
    if (!option.is_given(request) || out.kind.takes(option.name) ||
        !was_accepted_by_release(request, option.name))
      continue;
    out.warnings.push_back(ineffective_option_text(out.kind, option.name));
    option.remove(out.request);
  }
  check_fault_options(out.request);
  if (out.kind.check_values != nullptr) out.kind.check_values(out.request);
  return out;
}

}  // namespace o2lab
