// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/accepted_costs.h"

#include <fmt/ranges.h>
#include <toml++/toml.h>

#include <algorithm>
#include <cmath>

#include "base/error.h"
#include "bugs/toml_entries.h"
#include "kernel/build_record.h"

namespace o2lab {

namespace {

const CostMetric& cost_metric_named(std::string_view key, const std::string& entry_location) {
  std::vector<std::string> keys;
  for (const CostMetric& metric : kCostMetrics) {
    if (key == metric.key) return metric;
    keys.emplace_back(metric.key);
  }
  fail(ErrorKind::input, "{}: metric: unknown name: use {}", entry_location, fmt::join(keys, ", "));
}

bool has_patch_numbered(const KernelBuild& kernel, const std::string& number) {
  return std::ranges::any_of(build_record_of(kernel).patches,
                             [&](const BuildPatch& patch) { return patch.name.starts_with(number + "-"); });
}

}  // namespace

AcceptedCosts::AcceptedCosts(const fs::path& repository) {
  const fs::path file = repository / "cases/cost/accepted.toml";
  if (std::error_code ignored; !fs::exists(file, ignored)) return;
  for (const toml::node& node : read_toml_entries(file, "accepted")) {
    const toml::table& table = *node.as_table();
    const std::string place = fmt::format("{}:{}", file.native(), table.source().begin.line);
    const CostMetric& metric = cost_metric_named(required_string(table, "metric", place), place);
    const std::string_view limit_key = metric.kind == CostMetric::Kind::count ? "max_value" : "max_factor";
    for (const auto& [key, value] : table)
      if (key != "case" && key != "metric" && key != "fix" && key != "reason" && key != limit_key)
        fail(ErrorKind::input, "{}: {}: unknown key for this metric: use case, metric, {}, fix, reason",
             place, key.str(), limit_key);
    const std::optional<double> limit = table[limit_key].value<double>();
    if (!limit || !std::isfinite(*limit) || *limit <= 0)
      fail(ErrorKind::input, "{}: {} = NUMBER is missing or not positive (no quotes)", place, limit_key);
    required_string(table, "reason", place);
    entries_.push_back(
        {required_string(table, "case", place), metric.key, required_string(table, "fix", place), *limit});
  }
}

void AcceptedCosts::keep_fixes_added_by(const KernelBuild& kernel, const KernelBuild& base) {
  std::erase_if(entries_, [&](const Entry& entry) {
    return !has_patch_numbered(kernel, entry.fix) || has_patch_numbered(base, entry.fix);
  });
}

void AcceptedCosts::apply_to(CostComparison& cost) const {
  const double figure = cost.metric.kind == CostMetric::Kind::count ? cost.value : cost.factor();
  for (const Entry& entry : entries_)
    if (cost.grown && entry.case_name == cost.case_name && entry.metric_key == cost.metric.key &&
        figure <= entry.limit)
      cost.accepted_for_fix = entry.fix;
}

}  // namespace o2lab
