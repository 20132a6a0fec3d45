// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/failed_batches.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/pattern.h"
#include "judge/failure/finding_id.h"
#include "sweep/sweep_finding.h"

namespace o2lab {

bool can_add_up_to(const std::string& sum, const std::string& part, size_t count) {
  // cause_of() has masked the larger numbers.
  static const Pattern number(R"(\b\d{1,2}\b)");
  const std::optional<Pattern::Match> in_sum = number.find_first(sum), in_part = number.find_first(part);
  if (!in_sum || !in_part) return sum == part;
  const size_t total = std::stoul(in_sum->groups.front()), each = std::stoul(in_part->groups.front());
  return in_sum->before == in_part->before && total >= each && total <= each * count &&
         can_add_up_to(in_sum->after, in_part->after, count);
}

FailedBatches::FailedBatches(const std::vector<SweepFinding>& earlier_findings) {
  for (const SweepFinding& finding : earlier_findings)
    if (finding.is_of_batch) batches_.push_back({.finding = finding, .causes = {finding.cause}});
}

void FailedBatches::add(const SweepFinding& finding, const std::vector<SweepPoint>& reached_points,
                        const CaseResult& result, size_t result_index) {
  Batch batch{.finding = finding, .result_index = result_index, .causes = {finding.cause}};
  for (const SweepPoint& point : reached_points) batch.points.insert(point.full_name());
  for (const Finding& failure : failures_of(result)) batch.causes.insert(cause_of(failure));
  batches_.push_back(std::move(batch));
}

void FailedBatches::add_known_failure(const SweepPoint& point, const CaseResult& result) {
  // In the findings of other checks, a number may be an error code, and further lines may show other damage.
  for (const Finding& failure : failures_of(result))
    if (failure.audit == "lock_objects_released")
      known_failures_.push_back({point.full_name(), cause_of(failure), excuse_of(result).bugs});
}

std::optional<Excuse> FailedBatches::excuse_for(const Batch& batch,
                                                const std::vector<SweepPoint>& points) const {
  const auto is_reached_again = [&](const SweepPoint& point) {
    return point.was_reached() && batch.points.contains(point.full_name());
  };
  if (std::ranges::count_if(points, is_reached_again) < std::ssize(batch.points)) return std::nullopt;
  std::set<std::string> bugs;
  for (const std::string& cause : batch.causes) {
    const auto known = std::ranges::find_if(known_failures_, [&](const KnownFailure& one) {
      return batch.points.contains(one.point) && can_add_up_to(cause, one.cause, batch.points.size());
    });
    if (known == known_failures_.end()) return std::nullopt;
    bugs.insert_range(known->bugs);
  }
  return Excuse{Excuse::Kind::known_bug,
                fmt::format("the known bug {}, which its points also meet alone", fmt::join(bugs, ", ")),
                {bugs.begin(), bugs.end()}};
}

}  // namespace o2lab
