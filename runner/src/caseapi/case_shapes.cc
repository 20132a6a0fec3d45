// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_shapes.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/error.h"
#include "base/text/option_words.h"
#include "base/text/toml_reader.h"
#include "caseapi/settings.h"
#include "caseapi/shipped_cases.h"
#include "stack/stack.h"

namespace o2lab {

namespace {

constexpr int kMaxO2cbNodeNumber = 254;
constexpr int kMaxVolumeSlots = 255;

struct NamedShape {
  enum class Order { listed, ascending, descending };
  const char* name;
  /// A cluster takes as many numbers as it has nodes, so the extreme ones come first.
  std::array<int, 5> numbers;
  Order order;
  bool uses_every_slot;
};
constexpr NamedShape kNamedShapes[] = {
    {kPlainShape, {1, 2, 3, 4, 5}, NamedShape::Order::listed, false},
    {"from-zero", {0, 1, 2, 3, 4}, NamedShape::Order::listed, true},
    {"sparse", {0, 254, 64, 130, 31}, NamedShape::Order::ascending, true},
    {"reversed", {0, 200, 65, 128, 32}, NamedShape::Order::descending, true},
    {"shuffled", {70, 254, 2, 0, 63}, NamedShape::Order::listed, false},
};

/// A cluster manager configures and mounts the other stacks.
bool stack_takes_shapes(const Topology& topology) {
  return stack_of(topology).runs_any_case || topology.stack == o2cb_user_stack().name;
}

void apply_named_shape(const std::string& name, const CaseSpec& spec, Topology& topology) {
  const NamedShape* shape = std::ranges::find(kNamedShapes, name, &NamedShape::name);
  if (shape == std::end(kNamedShapes))
    fail(ErrorKind::input, "{}.{}: \"{}\" is not a shape: use {}", spec.suite, spec.name, name,
         fmt::join(shape_names(), ", "));
  std::vector<int> numbers = NodeNumbers({shape->numbers.begin(), shape->numbers.end()}).of_first(spec.nodes);
  if (shape->order == NamedShape::Order::ascending) std::ranges::sort(numbers);
  if (shape->order == NamedShape::Order::descending) std::ranges::sort(numbers, std::greater());
  // Corosync has no node 0.
  if (!stack_of(topology).o2cb && name != kPlainShape)
    for (int& number : numbers) ++number;
  topology.shape = name;
  topology.numbers = NodeNumbers(numbers);
  topology.spare_slots = shape->uses_every_slot ? std::optional(0) : std::nullopt;
}

/// The trials of sweeps, the fuzzer and xfstests have no recorded time, but the user has not written them.
bool is_case_of_lab(const CaseSpec& spec) {
  return is_shipped_case(spec) || spec.suite == "Sweep" || spec.suite == "Fuzz" ||
         spec.suite == kXfstestsSuite;
}

bool has_own_shape(const Topology& topology) {
  return !topology.numbers.listed().empty() || topology.spare_slots || !topology.read_only_nodes.empty();
}

/// `# Numbers: imported` takes the numbers of the user's configuration files. A bundle has only the
/// converted topology, so that gets them too.
void keep_imported_numbers(const SettingValue& setting, Topology& topology) {
  if (topology.imported_numbers.empty()) {
    if (!topology.numbers.listed().empty()) return;
    fail(ErrorKind::input, "{}: the topology {} is not from a file with node numbers: list the numbers",
         setting.place, topology.name);
  }
  topology.numbers = NodeNumbers(topology.imported_numbers);
  topology.converted_toml.insert(
      topology.converted_toml.find("\nnodes = "),
      fmt::format("\nnumbers = [{}]", fmt::join(topology.numbers.of_first(topology.nodes), ", ")));
}

std::string shape_error(const Topology& topology, int nodes) {
  if (!stack_takes_shapes(topology) &&
      (!topology.numbers.listed().empty() || !topology.read_only_nodes.empty()))
    return fmt::format("the stack {} takes no node numbers or read-only nodes: use o2cb, o2cb-user or dlm",
                       topology.stack);
  if (topology.slots > kMaxVolumeSlots)
    return fmt::format("a volume cannot have {} slots: use at most {} spare slots", topology.slots,
                       kMaxVolumeSlots - nodes);
  if (std::string error = node_numbers_error(topology, nodes); !error.empty()) return error;
  return topology.spare_slots > 0 ? journal_space_error(topology) : "";
}

}  // namespace

std::vector<std::string> shape_names() {
  std::vector<std::string> names;
  for (const NamedShape& shape : kNamedShapes) names.emplace_back(shape.name);
  return names;
}

std::string shape_for_seed(uint64_t seed) {
  return kNamedShapes[seed % std::size(kNamedShapes)].name;
}

void name_drawn_shape(std::vector<std::string>& args, uint64_t seed) {
  std::string name;
  while (const std::optional<std::string> value = take_option(args, "--shape")) name = lower_case(*value);
  replace_option(args, "--shape", name == kRandomShape ? shape_for_seed(seed) : name);
}

void choose_shape(const CaseSpec& spec, Topology& topology) {
  const bool is_free = spec.shape_freedom != ShapeFreedom::none;
  if (has_own_shape(topology) && fs::path(spec.topology).stem() != topology.name && !spec.manual) {
    if (is_free ? !stack_takes_shapes(topology) : spec.shape.empty() && is_case_of_lab(spec)) {
      topology.warnings.push_back(
          fmt::format("{}: the case does not hold under every shape, so its nodes are numbered from 1",
                      topology.file.native()));
      topology.read_only_nodes.clear();
      return apply_named_shape(kPlainShape, spec, topology);
    }
    if ((is_free || !spec.shape.empty()) && !std::exchange(topology.read_only_nodes, {}).empty())
      topology.warnings.push_back(topology.file.native() + ": the case chooses its read-only nodes itself");
  }
  const std::string& name = spec.shape.empty() && !has_own_shape(topology) ? spec.usual_shape : spec.shape;
  if (!name.empty() && (!is_free || stack_takes_shapes(topology))) apply_named_shape(name, spec, topology);
  if (spec.shape_freedom != ShapeFreedom::ascending) return;
  std::vector<int> numbers = topology.numbers.of_first(spec.nodes);
  std::ranges::sort(numbers);
  topology.numbers = NodeNumbers(numbers);
}

void complete_shape(const CaseSpec& spec, Topology& topology) {
  if (const SettingValue* own = last_value_of(spec.settings, "Numbers"); own != nullptr) {
    if (own->text == "imported")
      keep_imported_numbers(*own, topology);
    else if (std::ssize(topology.numbers.listed()) < spec.nodes)
      fail(ErrorKind::input, "{}: {} numbers for {} nodes: give each node a number", own->place,
           topology.numbers.listed().size(), spec.nodes);
  }
  if (spec.read_only_nodes.upper_bound(spec.nodes) != spec.read_only_nodes.end())
    fail(ErrorKind::input, "{}.{}: node{} cannot mount read-only, because the case has only {} nodes",
         spec.suite, spec.name, *spec.read_only_nodes.rbegin(), spec.nodes);
  if (!spec.read_only_nodes.empty()) topology.read_only_nodes = spec.read_only_nodes;
  topology.read_only_nodes.erase(topology.read_only_nodes.upper_bound(spec.nodes),
                                 topology.read_only_nodes.end());
  const std::vector<int> numbers = topology.numbers.of_first(spec.nodes);
  topology.numbers = numbers == NodeNumbers().of_first(spec.nodes) ? NodeNumbers() : NodeNumbers(numbers);
  if (topology.spare_slots) topology.slots = std::max(spec.nodes, 1) + *topology.spare_slots;
  if (const std::string error = shape_error(topology, spec.nodes); !error.empty())
    fail(ErrorKind::input, "{}{}", spec.manual ? "" : spec.suite + "." + spec.name + ": ", error);
}

std::string node_numbers_error(const Topology& topology, int nodes) {
  const bool has_o2cb = stack_of(topology).o2cb.has_value();
  for (const int number : topology.numbers.of_first(nodes)) {
    if (has_o2cb && number > kMaxO2cbNodeNumber)
      return fmt::format("o2cb has no node number {}: use 0 to {}", number, kMaxO2cbNodeNumber);
    if (!has_o2cb && (number == 0 || number > kMaxNodeNumber))
      return fmt::format("corosync has no node number {}: use 1 to {}", number, kMaxNodeNumber);
  }
  return "";
}

std::string journal_space_error(const Topology& topology) {
  // OCFS2_MIN_JOURNAL_SIZE is 4 MiB per slot; the other 32 MiB are for the allocators and some data.
  const uint64_t min_size = (32ULL << 20) + static_cast<uint64_t>(topology.slots) * (4ULL << 20);
  if (topology.disk_size >= min_size) return "";
  return fmt::format("\"{}\" cannot hold the journals of {} slots; use at least \"{} MiB\" or fewer slots",
                     format_toml_size(topology.disk_size), topology.slots, min_size >> 20);
}

}  // namespace o2lab
