// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/rounds.h"

#include <algorithm>
#include <tuple>

namespace o2lab {

Duration Rounds::recorded_duration(const RegisteredCase* one) const {
  return options_.expected_duration ? options_.expected_duration(*one) : Duration::zero();
}

double Rounds::measured_slowdown() const {
  // Both sums start above zero, because the first short case also pays for a checkpoint.
  Duration measured = 20s, recorded = 20s;
  const auto add = [&](const RegisteredCase* one, Duration took) {
    if (recorded_duration(one) == Duration::zero()) return;
    measured += took;
    recorded += recorded_duration(one);
  };
  for (const auto& [one, took] : measured_durations_) add(one, took);
  const double of_ended = to_seconds(measured) / to_seconds(recorded);
  for (const Running& one : running_)
    if (const Duration so_far = Clock::now() - one.since; so_far > recorded_duration(one.slot.one) * of_ended)
      add(one.slot.one, so_far);
  return to_seconds(measured) / to_seconds(recorded);
}

void Rounds::refill_waiting_cases() {
  // A case that needed no further rounds may need them again after the result of a trial that was still
  // running.
  const auto is_settled = [this](const RegisteredCase* one) {
    return options_.is_settled && options_.is_settled(*one);
  };
  std::erase_if(waiting_, is_settled);
  const auto sort_key = [this](const RegisteredCase* one) {
    const Duration known = recorded_duration(one);
    return std::tuple(known != Duration::zero(), -known, !one->spec.takes_long, -one->spec.nodes);
  };
  for (; waiting_.empty() && started_rounds_ < options_.rounds && !std::ranges::all_of(cases_, is_settled);
       ++started_rounds_) {
    std::copy_if(cases_.begin(), cases_.end(), std::back_inserter(waiting_), [&](const RegisteredCase* one) {
      return !has_result(one, started_rounds_) && !is_settled(one);
    });
    if (options_.keep_order) continue;
    std::stable_sort(waiting_.begin(), waiting_.end(), [&](const RegisteredCase* a, const RegisteredCase* b) {
      return sort_key(a) < sort_key(b);
    });
  }
}

std::optional<Rounds::Slot> Rounds::next() {
  refill_waiting_cases();
  Cases running_cases;
  for (const Running& one : running_) running_cases.push_back(one.slot.one);
  if (!first_start_ && !options_.keep_order && std::erase(waiting_, options_.first) > 0)
    waiting_.insert(waiting_.begin(), options_.first);
  for (const RegisteredCase* one : waiting_) {
    if (options_.fits && !options_.fits(running_cases, *one)) continue;
    std::erase(waiting_, one);
    running_.push_back({{one, started_rounds_ - 1}, Clock::now()});
    if (!first_start_) first_start_ = running_.back().since;
    return running_.back().slot;
  }
  return std::nullopt;
}

void Rounds::on_end(const std::string& test, unsigned round, Duration took) {
  const auto at = std::find_if(running_.begin(), running_.end(), [&](const Running& one) {
    return one.slot.round == round && one.slot.one->full_name() == test;
  });
  if (at == running_.end()) return;
  busy_time_ += Clock::now() - at->since;
  measured_durations_[at->slot.one] = took;
  running_.erase(at);
}

double Rounds::average_busy_workers() const {
  if (!first_start_) return options_.workers;
  Duration busy_time = busy_time_;
  for (const Running& one : running_) busy_time += Clock::now() - one.since;
  const double elapsed = to_seconds(Clock::now() - *first_start_);
  return elapsed > 0 ? std::clamp(to_seconds(busy_time) / elapsed, 1.0, double(options_.workers))
                     : options_.workers;
}

std::optional<Duration> Rounds::time_left() const {
  const auto estimated_duration = [this, slowdown = measured_slowdown()](const RegisteredCase* one) {
    const auto measured = measured_durations_.find(one);
    return measured != measured_durations_.end()
               ? measured->second
               : std::chrono::duration_cast<Duration>(recorded_duration(one) * slowdown);
  };
  Duration known = Duration::zero();
  int known_cases = 0;
  for (const RegisteredCase* one : cases_) {
    known += estimated_duration(one);
    known_cases += estimated_duration(one) == Duration::zero() ? 0 : 1;
  }
  if (known_cases == 0) return std::nullopt;
  // A case of unknown duration counts as an average one.
  const auto guess = [&](const RegisteredCase* one) {
    return estimated_duration(one) == Duration::zero() ? known / known_cases : estimated_duration(one);
  };
  Duration sum = Duration::zero();
  Duration longest = Duration::zero();
  const auto add = [&](Duration left) {
    sum += left;
    longest = std::max(longest, left);
  };
  for (const RegisteredCase* one : waiting_) add(guess(one));
  bool further_rounds = false;
  for (unsigned round = started_rounds_; round < options_.rounds; ++round)
    for (const RegisteredCase* one : cases_) {
      if (has_result(one, round)) continue;
      add(guess(one));
      further_rounds = true;
    }
  // Cases of further rounds can run in parallel to the longest one.
  if (further_rounds) longest = Duration::zero();
  for (const Running& one : running_)
    add(std::max(Duration::zero(), guess(one.slot.one) - (Clock::now() - one.since)));
  return std::max(longest, std::chrono::duration_cast<Duration>(sum / average_busy_workers()));
}

const RegisteredCase* quick_first_case(
    const Rounds::Cases& cases, const std::function<Duration(const RegisteredCase&)>& expected_duration) {
  const auto count_on_same_setup = [&](const CaseSpec& spec) {
    const auto setup = [](const CaseSpec& of) {
      return std::tie(of.nodes, of.volumes, of.ready, of.heartbeat_mode, of.stack, of.topology, of.flavour,
                      of.kernels, of.format);
    };
    return std::ranges::count_if(cases,
                                 [&](const RegisteredCase* one) { return setup(one->spec) == setup(spec); });
  };
  const RegisteredCase* best = nullptr;
  std::pair<ptrdiff_t, Duration> best_rank;
  for (const RegisteredCase* one : cases) {
    const Duration duration = expected_duration(*one);
    if (one->spec.nodes < 2 || duration == Duration::zero()) continue;
    const std::pair rank(-count_on_same_setup(one->spec), duration);
    if (best == nullptr || rank < best_rank) {
      best = one;
      best_rank = rank;
    }
  }
  return best;
}

}  // namespace o2lab
