// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_stacks.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "caseapi/case_shapes.h"
#include "caseapi/case_storage.h"
#include "caseapi/series_parts.h"
#include "caseapi/settings.h"
#include "caseapi/topology_file.h"
#include "stack/file_systems.h"
#include "stack/stack_needs.h"
#include "stack/volume_fit.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

/// A combination of a stack and one of its file systems that a case can run on.
struct StackTarget {
  std::string stack, file_system;

  // The suffix has no dash, because a dash starts the negative patterns of a GoogleTest filter.
  std::string suffix() const {
    return "/" + stack + (file_system == kDefaultFileSystem ? "" : "_" + file_system);
  }
  bool is_default_for(const CaseSpec& spec) const {
    return stack == effective_stack(spec) && file_system == spec.file_system;
  }
};

std::vector<StackTarget> all_stack_targets() {
  std::vector<StackTarget> out;
  for (const StackRow& row : stacks())
    for (const std::string& file_system : row.file_systems) out.push_back({row.name, file_system});
  return out;
}

/// Returns why the case cannot run on this target, or an empty string if it can.
std::string incompatibility_reason(const CaseSpec& spec, const StackTarget& target) {
  if (target.is_default_for(spec)) return "";
  if (spec.nodes == 0 || contains(spec.name, "/")) return "the case sets up its own cluster";
  if (target.stack != effective_stack(spec) &&
      (effective_stack(spec) != "o2cb" || !stack_named(target.stack).runs_any_case))
    return fmt::format("the case requires the stack {}", effective_stack(spec));
  if (target.file_system != spec.file_system && (spec.own_file_system_only || !spec.format.empty()))
    return fmt::format("the case requires the file system {}", spec.file_system);
  return "";
}

/// Returns whether running the case on another stack would add nothing. That holds if the case names its
/// stack, tests an o2cb interface of the membership patch series, needs no stack, or reproduces a bug that
/// was reported for one stack.
bool is_stack_specific(const CaseSpec& spec) {
  const auto changes_o2cb = [](const std::string& part) {
    return !part.empty() && part != series_part::kGeneralFixesPart;
  };
  return !spec.any_stack && (!spec.stack.empty() || changes_o2cb(spec.part) || changes_o2cb(spec.from_part) ||
                             spec.ready == Ready::booted || spec.reproduces_bug());
}

bool wildcards_select_case_on(const CaseSpec& spec, const StackTarget& target) {
  return incompatibility_reason(spec, target).empty() &&
         (target.stack == effective_stack(spec) || !is_stack_specific(spec));
}

RegisteredCase case_variant_for(RegisteredCase one, const StackTarget& target) {
  if (target.is_default_for(one.spec)) return one;
  // The variant drops the case's Part(), because the membership patch series changes only the stack o2cb.
  one.spec.part.clear();
  one.spec.name += target.suffix();
  if (target.stack != effective_stack(one.spec) && has_topology(one.spec.topology) &&
      find_topology(one.spec.topology).image == "default")
    one.spec.topology.clear();
  set_case_stack(one.spec, target.stack, target.file_system);
  return one;
}

std::vector<StackTarget> selected_targets(StackChoice& choice) {
  if (choice.file_systems.empty()) choice.file_systems = {kDefaultFileSystem};
  std::vector<StackTarget> out;
  for (const StackTarget& target : all_stack_targets())
    if ((choice.stacks.empty() ? stack_named(target.stack).runs_any_case
                               : std::count(choice.stacks.begin(), choice.stacks.end(), target.stack) > 0) &&
        std::count(choice.file_systems.begin(), choice.file_systems.end(), target.file_system) > 0)
      out.push_back(target);
  // Some combinations of stack and file system may be invalid. It is an error only if a stack or a file
  // system has no valid combination.
  for (const std::string& stack : choice.stacks)
    if (std::none_of(out.begin(), out.end(),
                     [&](const StackTarget& target) { return target.stack == stack; }))
      fail(ErrorKind::input, "--stack {}: {}", stack, stack_error(stack, choice.file_systems.front()));
  for (const std::string& file_system : choice.file_systems)
    if (std::none_of(out.begin(), out.end(),
                     [&](const StackTarget& target) { return target.file_system == file_system; }))
      fail(ErrorKind::input, "--fs {}: {}", file_system,
           stack_error(choice.stacks.empty() ? "o2cb" : choice.stacks.front(), file_system));
  return out;
}

/// Registers the case variants that patterns such as Fencing.*/dlm select.
void register_variants_matching(const std::vector<std::string>& patterns) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): add_case() changes the original
  const std::vector<RegisteredCase> cases = all_cases();
  for (const std::string& pattern : patterns) {
    if (!contains(pattern, "/")) continue;
    if (const auto one = find_case_variant(pattern)) register_case_if_new(*one);
    for (const RegisteredCase& one : cases)
      for (const StackTarget& target : all_stack_targets())
        if (wildcards_select_case_on(one.spec, target) &&
            wildcard_matches(pattern, one.full_name() + target.suffix()))
          register_case_if_new(case_variant_for(one, target));
  }
}

}  // namespace

void register_case_if_new(const RegisteredCase& one) {
  const std::vector<RegisteredCase>& all = all_cases();
  const std::string name = one.full_name();
  if (std::none_of(all.begin(), all.end(),
                   [&](const RegisteredCase& known) { return known.full_name() == name; }))
    register_case(one.spec, one.body, {});
}

void set_case_stack(CaseSpec& spec, const std::string& stack, const std::string& file_system) {
  if (const std::string error = stack_error(stack, file_system); !error.empty())
    fail(ErrorKind::input, "{}", error);
  const StackRow& row = stack_named(stack);
  if (has_pacemaker(spec.ready) ? !has_pacemaker(row.mounted)
                                : has_pacemaker(row.mounted) && spec.ready == Ready::heartbeat)
    fail(ErrorKind::input, "the stack {} does not support the ready state \"{}\"", stack,
         name_of(spec.ready));
  spec.stack = stack;
  spec.file_system = file_system;
  apply_stack_defaults(spec);
}

void apply_stack_defaults(CaseSpec& spec) {
  const StackRow& row = stack_named(effective_stack(spec));
  spec.heartbeat_mode = row.o2cb.value_or(HeartbeatMode::disk);
  if (spec.ready == Ready::mounted) spec.ready = row.mounted;
  if (std::string_view(row.image) != "default" && spec.topology.empty())
    spec.topology = fmt::format("{}-{}-node", row.image, spec.nodes > 3 ? "five" : "three");
}

std::string stored_topology_name(const std::string& run_topology) {
  if (run_topology.empty()) return kTopologyPerCase;
  return run_topology == kAutoTopology ? kKernelDefaultsTopology : run_topology;
}

static void reject_settings_of_other_stacks(const CaseSpec& spec, const StackRow& stack) {
  const bool has_dlm = !stack.o2cb;
  for (const auto& [name, applies] : {std::pair("DlmProtocol", has_dlm),
                                      std::pair("CorosyncLinks", has_dlm || has_pacemaker(stack.mounted))})
    if (const SettingValue* value = last_value_of(spec.settings, name); value != nullptr && !applies)
      fail(ErrorKind::input, "{}: has no effect on the stack {}: use `# Stack: dlm`", value->place,
           stack.name);
}

/// The files of a real cluster list its nodes, and set no limit.
static void add_nodes_to_imported_cluster(Topology& topology, int nodes) {
  if (topology.converted_toml.empty() || nodes <= topology.nodes) return;
  const std::string line = fmt::format("\nnodes = {}\n", topology.nodes);
  topology.converted_toml.replace(topology.converted_toml.find(line), line.size(),
                                  fmt::format("\nnodes = {}\n", nodes));
  topology.nodes = nodes;
  topology.slots = std::max(topology.slots, nodes);
}

/// Votes that were counted for another number of nodes would give no node quorum, or too many.
static void drop_votes_of_other_cluster_size(Topology& topology, int nodes) {
  const auto drop_if = [&](const char* key, const auto& is_unfit) {
    const auto found = topology.corosync_options.find(key);
    if (found == topology.corosync_options.end() || !is_unfit(found->second)) return;
    topology.warnings.push_back(fmt::format("{}: the lab ignores {}={}, because the case has {} nodes",
                                            topology.file.native(), key, found->second, nodes));
    topology.corosync_options.erase(found);
  };
  drop_if("quorum.two_node", [&](const std::string& value) { return value == "1" && nodes > 2; });
  drop_if("quorum.expected_votes", [&](const std::string& value) { return value != std::to_string(nodes); });
}

static void check_topology_against_stack(const CaseSpec& spec, Topology& topology) {
  if (topology.spare_nodes > 0 && (topology.stack != "o2cb" || topology.spare_nodes >= spec.nodes))
    fail(ErrorKind::input,
         "{}.{}: spare nodes need the stack o2cb and at least one other node: the case has {} nodes on {}",
         spec.suite, spec.name, spec.nodes, topology.stack);
  if (!topology.corosync_options.empty() && stack_of(topology).o2cb) {
    topology.corosync_options.clear();
    topology.warnings.push_back(
        fmt::format("{}: the stack {} ignores the options of corosync: use the stack dlm or controld",
                    topology.file.native(), topology.stack));
  }
  drop_votes_of_other_cluster_size(topology, spec.nodes);
}

Topology topology_with_stack_of(const CaseSpec& spec, const std::string& name) {
  Topology topology = find_topology(name);
  topology.stack = effective_stack(spec);
  // topology_of_case() reports an unknown stack.
  if (stack_error(topology.stack, kDefaultFileSystem).empty()) imply_stack_needs(topology);
  return topology;
}

Topology topology_of_case(const CaseSpec& spec, const std::string& run_topology) {
  Topology topology = topology_with_stack_of(spec, effective_topology_name(spec, run_topology));
  add_nodes_to_imported_cluster(topology, spec.nodes);
  if (spec.fence_method != FenceMethod::reset) topology.fence_method = spec.fence_method;
  topology.heartbeat_mode = spec.heartbeat_mode;
  topology.file_system = spec.file_system;
  if (!spec.dlm_protocol.empty()) topology.dlm_protocol = spec.dlm_protocol;
  append_mkfs_options(topology.format, spec.format);
  if (!spec.declaration_error.empty())
    fail(ErrorKind::input, "{}:{}: {}", spec.file, spec.line, spec.declaration_error);
  if (const std::string error = stack_error(topology.stack, topology.file_system); !error.empty())
    fail(ErrorKind::input, "{}.{}: {}", spec.suite, spec.name, error);
  choose_shape(spec, topology);
  apply_settings_to_topology(spec, topology);
  topology.require(spec.requirements);
  complete_shape(spec, topology);
  reject_settings_of_other_stacks(spec, stack_of(topology));
  check_topology_against_stack(spec, topology);
  if (!spec.storage.empty()) topology.storage = spec.storage;
  if (const std::string error = case_storage_error(spec, topology.storage, topology.format); !error.empty())
    fail(ErrorKind::input, "{}.{}: {}", spec.suite, spec.name, error);
  const StorageRow& storage = storage_named(topology.storage);
  topology.require({.modules = storage.modules, .packages = storage.packages});
  try {
    fit_cluster_to_volumes(topology, {spec.nodes, spec.volumes, spec.ready});
  } catch (const Error& error) {
    if (spec.manual) throw;
    fail(error.kind(), "{}.{}: {}", spec.suite, spec.name, error.what());
  }
  return topology;
}

std::optional<RegisteredCase> find_case_variant(const std::string& name) {
  for (const StackTarget& target : all_stack_targets()) {
    if (!name.ends_with(target.suffix())) continue;
    const RegisteredCase* one = find_case(name.substr(0, name.size() - target.suffix().size()));
    if (one != nullptr && !target.is_default_for(one->spec) &&
        incompatibility_reason(one->spec, target).empty())
      return case_variant_for(*one, target);
  }
  return std::nullopt;
}

std::vector<std::string> select_case_variants(StackChoice choice, const std::vector<std::string>& patterns,
                                              bool nightly) {
  if (choice.stacks.empty() && choice.file_systems.empty()) {
    register_variants_matching(patterns);
    return patterns;
  }
  const bool names_file_system = !choice.file_systems.empty();
  const std::vector<StackTarget> targets = selected_targets(choice);
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): add_case() changes the original
  const std::vector<RegisteredCase> cases = all_cases();
  std::vector<std::string> names;
  for (const std::string& pattern : patterns.empty() ? std::vector<std::string>{"*"} : patterns) {
    std::string reason =
        "no case of that name runs on this stack and file system: see `o2lab list --stack` for the available cases";
    bool found = false;
    for (const StackTarget& requested : targets)
      for (const RegisteredCase& one : cases) {
        const bool named = pattern == one.full_name() || pattern == one.full_name() + requested.suffix();
        // Without --fs, a case that the user names without wildcards keeps its own file system.
        const StackTarget own{requested.stack, one.spec.file_system};
        const StackTarget& target =
            named && !names_file_system && own.is_default_for(one.spec) ? own : requested;
        if (named && !incompatibility_reason(one.spec, target).empty()) {
          reason = incompatibility_reason(one.spec, target);
        } else if (named || (wildcards_select_case_on(one.spec, target) &&
                             wildcard_matches(pattern, one.full_name()))) {
          if (!named && !nightly && one.spec.selection == Selection::nightly) {
            reason = "only nightly cases match on this stack: add --selection all";
            continue;
          }
          const RegisteredCase variant = case_variant_for(one, target);
          register_case_if_new(variant);
          if (std::count(names.begin(), names.end(), variant.full_name()) == 0)
            names.push_back(variant.full_name());
          found = true;
        }
      }
    if (!found) fail(ErrorKind::input, "{}: {}", pattern, reason);
  }
  return names;
}

}  // namespace o2lab
