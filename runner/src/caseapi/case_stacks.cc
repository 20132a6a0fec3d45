// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_stacks.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/pattern.h"
#include "caseapi/series_parts.h"
#include "stack/file_systems.h"
#include "stack/stack.h"
#include "stack/topology_file.h"

namespace o2lab {

namespace {

/// A stack with one of its file systems.
struct Place {
  std::string stack, file_system;

  // No dash, which begins the negative part of a filter of GoogleTest.
  std::string suffix() const {
    return "/" + stack + (file_system == kDefaultFileSystem ? "" : "_" + file_system);
  }
  bool is_home_of(const CaseSpec& spec) const {
    return stack == stack_in(spec) && file_system == spec.file_system;
  }
};

std::vector<Place> all_places() {
  std::vector<Place> out;
  for (const StackRow& row : stacks())
    for (const std::string& file_system : row.file_systems) out.push_back({row.name, file_system});
  return out;
}

/// Why the case cannot run there, whatever its body does; empty when it can.
std::string why_not(const CaseSpec& spec, const Place& place) {
  if (place.is_home_of(spec)) return "";
  if (spec.nodes == 0 || spec.name.find('/') != std::string::npos) return "it brings its own cluster";
  if (place.stack != stack_in(spec) && (stack_in(spec) != "o2cb" || !stack_named(place.stack).runs_any_case))
    return fmt::format("it is for the stack {}", stack_in(spec));
  if (place.file_system != spec.file_system && (spec.own_file_system_only || !spec.format.empty()))
    return fmt::format("it is about {}", spec.file_system);
  return "";
}

/// Whether another stack would tell nothing new: the case names its own, tests the series' interface, needs
/// no stack at all, or shows a bug where that was reported.
bool stays_on_its_stack(const CaseSpec& spec) {
  const auto changes_o2cb = [](const std::string& part) {
    return !part.empty() && part != series_part::kGeneralFixes;
  };
  return !spec.any_stack && (!spec.stack.empty() || changes_o2cb(spec.part) || changes_o2cb(spec.from_part) ||
                             spec.ready == Ready::booted || spec.reproduces_bug());
}

bool says_it_is_for(const CaseSpec& spec, const Place& place) {
  return why_not(spec, place).empty() && (place.stack == stack_in(spec) || !stays_on_its_stack(spec));
}

RegisteredCase moved(RegisteredCase one, const Place& place) {
  if (place.is_home_of(one.spec)) return one;
  // Parts of the series are about o2cb.
  one.spec.part.clear();
  one.spec.name += place.suffix();
  if (place.stack != stack_in(one.spec) && has_topology(one.spec.topology) &&
      find_topology(one.spec.topology).image == "default")
    one.spec.topology.clear();
  put_on_stack(one.spec, place.stack, place.file_system);
  return one;
}

void add_case(const RegisteredCase& one) {
  const std::vector<RegisteredCase>& all = all_cases();
  const std::string name = one.full_name();
  if (std::none_of(all.begin(), all.end(),
                   [&](const RegisteredCase& known) { return known.full_name() == name; }))
    register_case(one.spec, one.body, {});
}

std::vector<Place> places_of(StackChoice& choice) {
  if (choice.file_systems.empty()) choice.file_systems = {kDefaultFileSystem};
  std::vector<Place> out;
  for (const Place& place : all_places())
    if ((choice.stacks.empty() ? stack_named(place.stack).runs_any_case
                               : std::count(choice.stacks.begin(), choice.stacks.end(), place.stack) > 0) &&
        std::count(choice.file_systems.begin(), choice.file_systems.end(), place.file_system) > 0)
      out.push_back(place);
  // Of a matrix, only a row or a column that is wholly empty is a mistake.
  for (const std::string& stack : choice.stacks)
    if (std::none_of(out.begin(), out.end(), [&](const Place& place) { return place.stack == stack; }))
      fail(ErrorKind::input, "--stack {}: {}", stack, stack_error(stack, choice.file_systems.front()));
  for (const std::string& file_system : choice.file_systems)
    if (std::none_of(out.begin(), out.end(),
                     [&](const Place& place) { return place.file_system == file_system; }))
      fail(ErrorKind::input, "--fs {}: {}", file_system,
           stack_error(choice.stacks.empty() ? "o2cb" : choice.stacks.front(), file_system));
  return out;
}

/// Registers the cases that patterns such as Fencing.*/dlm mean.
void add_cases_named_by(const std::vector<std::string>& patterns) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): add_case() changes the original
  const std::vector<RegisteredCase> cases = all_cases();
  for (const std::string& pattern : patterns) {
    if (pattern.find('/') == std::string::npos) continue;
    if (const auto one = case_on_other_stack(pattern)) add_case(*one);
    for (const RegisteredCase& one : cases)
      for (const Place& place : all_places())
        if (says_it_is_for(one.spec, place) && pattern_matches(pattern, one.full_name() + place.suffix()))
          add_case(moved(one, place));
  }
}

}  // namespace

void put_on_stack(CaseSpec& spec, const std::string& stack, const std::string& file_system) {
  if (const std::string wrong = stack_error(stack, file_system); !wrong.empty())
    fail(ErrorKind::input, "{}", wrong);
  const StackRow& row = stack_named(stack);
  if (has_pacemaker(spec.ready) ? !has_pacemaker(row.mounted)
                                : has_pacemaker(row.mounted) && spec.ready == Ready::heartbeat)
    fail(ErrorKind::input, "the stack {} has no state \"{}\"", stack, name_of(spec.ready));
  spec.stack = stack;
  spec.file_system = file_system;
  apply_stack_defaults(spec);
}

void apply_stack_defaults(CaseSpec& spec) {
  const StackRow& row = stack_named(stack_in(spec));
  spec.heartbeat_mode = row.o2cb.value_or(HeartbeatMode::disk);
  if (spec.ready == Ready::mounted) spec.ready = row.mounted;
  if (std::string_view(row.image) != "default" && spec.topology.empty())
    spec.topology = fmt::format("{}-{}-node", row.image, spec.nodes > 3 ? "five" : "three");
}

Topology topology_of_case(const CaseSpec& spec, const std::string& of_run) {
  Topology topology = find_topology(topology_in(spec, of_run));
  topology.fence_method = spec.fence_method;
  topology.heartbeat_mode = spec.heartbeat_mode;
  topology.stack = stack_in(spec);
  topology.file_system = spec.file_system;
  if (!spec.dlm_protocol.empty()) topology.dlm_protocol = spec.dlm_protocol;
  if (!spec.format.empty()) topology.format = spec.format;
  if (const std::string wrong = stack_error(topology.stack, topology.file_system); !wrong.empty())
    fail(ErrorKind::input, "{}.{}: {}", spec.suite, spec.name, wrong);
  return topology;
}

std::optional<RegisteredCase> case_on_other_stack(const std::string& name) {
  for (const Place& place : all_places()) {
    if (!name.ends_with(place.suffix())) continue;
    const RegisteredCase* one = find_case(name.substr(0, name.size() - place.suffix().size()));
    if (one != nullptr && !place.is_home_of(one->spec) && why_not(one->spec, place).empty())
      return moved(*one, place);
  }
  return std::nullopt;
}

std::vector<std::string> choose_stacks(StackChoice choice, const std::vector<std::string>& patterns,
                                       bool nightly) {
  if (choice.stacks.empty() && choice.file_systems.empty()) {
    add_cases_named_by(patterns);
    return patterns;
  }
  const bool names_file_system = !choice.file_systems.empty();
  const std::vector<Place> places = places_of(choice);
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): add_case() changes the original
  const std::vector<RegisteredCase> cases = all_cases();
  std::vector<std::string> names;
  for (const std::string& pattern : patterns.empty() ? std::vector<std::string>{"*"} : patterns) {
    std::string refusal =
        "no case of that name runs on this stack and file system: `list --stack` shows those that do";
    bool found = false;
    for (const Place& asked : places)
      for (const RegisteredCase& one : cases) {
        const bool named = pattern == one.full_name() || pattern == one.full_name() + asked.suffix();
        // Without --fs, a case that is named in full keeps its file system.
        const Place own{asked.stack, one.spec.file_system};
        const Place& place = named && !names_file_system && own.is_home_of(one.spec) ? own : asked;
        if (named && !why_not(one.spec, place).empty()) {
          refusal = why_not(one.spec, place);
        } else if (named || (says_it_is_for(one.spec, place) && pattern_matches(pattern, one.full_name()))) {
          if (!named && !nightly && one.spec.selection == Selection::nightly) {
            refusal = "on this stack it has only nightly cases: add --selection all";
            continue;
          }
          const RegisteredCase there = moved(one, place);
          add_case(there);
          if (std::count(names.begin(), names.end(), there.full_name()) == 0)
            names.push_back(there.full_name());
          found = true;
        }
      }
    if (!found) fail(ErrorKind::input, "{}: {}", pattern, refusal);
  }
  return names;
}

}  // namespace o2lab
