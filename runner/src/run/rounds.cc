// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/rounds.h"

#include <algorithm>
#include <tuple>

namespace o2lab {

Duration Rounds::length(const RegisteredCase* one) const {
  if (const auto here = took_.find(one); here != took_.end()) return here->second;
  return options_.expected ? options_.expected(*one) : Duration::zero();
}

void Rounds::refill() {
  // A trial that was still running may open an answered question again.
  const auto answered = [this](const RegisteredCase* one) {
    return options_.answered && options_.answered(*one);
  };
  std::erase_if(waiting_, answered);
  const auto place = [this](const RegisteredCase* one) {
    const Duration known = options_.expected ? options_.expected(*one) : Duration::zero();
    return std::tuple(known != Duration::zero(), -known, !one->spec.takes_long, -one->spec.nodes);
  };
  for (; waiting_.empty() && begun_ < options_.rounds && !std::ranges::all_of(cases_, answered); ++begun_) {
    std::copy_if(cases_.begin(), cases_.end(), std::back_inserter(waiting_),
                 [&](const RegisteredCase* one) { return !is_kept(one, begun_) && !answered(one); });
    std::stable_sort(waiting_.begin(), waiting_.end(),
                     [&](const RegisteredCase* a, const RegisteredCase* b) { return place(a) < place(b); });
  }
}

std::optional<Rounds::Turn> Rounds::next() {
  refill();
  Cases beside;
  int short_ones = 0;
  for (const Running& one : running_) {
    beside.push_back(one.turn.one);
    short_ones += one.is_short ? 1 : 0;
  }
  const bool is_short = short_ones < options_.labs / 3;
  for (size_t i = 0; i < waiting_.size(); ++i) {
    const RegisteredCase* one = waiting_[is_short ? waiting_.size() - 1 - i : i];
    if (options_.fits && !options_.fits(beside, *one)) continue;
    std::erase(waiting_, one);
    running_.push_back({{one, begun_ - 1}, Clock::now(), is_short});
    if (!began_) began_ = running_.back().since;
    return running_.back().turn;
  }
  return std::nullopt;
}

void Rounds::ended(const std::string& test, unsigned round, Duration took) {
  const auto at = std::find_if(running_.begin(), running_.end(), [&](const Running& one) {
    return one.turn.round == round && one.turn.one->full_name() == test;
  });
  if (at == running_.end()) return;
  worked_ += Clock::now() - at->since;
  took_[at->turn.one] = took;
  running_.erase(at);
}

double Rounds::labs_at_work() const {
  if (!began_) return options_.labs;
  Duration worked = worked_;
  for (const Running& one : running_) worked += Clock::now() - one.since;
  const double passed = to_seconds(Clock::now() - *began_);
  return passed > 0 ? std::clamp(to_seconds(worked) / passed, 1.0, double(options_.labs)) : options_.labs;
}

std::optional<Duration> Rounds::time_left() const {
  Duration known = Duration::zero();
  int known_cases = 0;
  for (const RegisteredCase* one : cases_) {
    known += length(one);
    known_cases += length(one) == Duration::zero() ? 0 : 1;
  }
  if (known_cases == 0) return std::nullopt;
  // A case of unknown duration counts as an average one.
  const auto guess = [&](const RegisteredCase* one) {
    return length(one) == Duration::zero() ? known / known_cases : length(one);
  };
  Duration sum = Duration::zero();
  Duration longest = Duration::zero();
  const auto add = [&](Duration left) {
    sum += left;
    longest = std::max(longest, left);
  };
  for (const RegisteredCase* one : waiting_) add(guess(one));
  bool further_rounds = false;
  for (unsigned round = begun_; round < options_.rounds; ++round)
    for (const RegisteredCase* one : cases_) {
      if (is_kept(one, round)) continue;
      add(guess(one));
      further_rounds = true;
    }
  // Cases of further rounds can run beside the longest one.
  if (further_rounds) longest = Duration::zero();
  for (const Running& one : running_)
    add(std::max(Duration::zero(), guess(one.turn.one) - (Clock::now() - one.since)));
  return std::max(longest, std::chrono::duration_cast<Duration>(sum / labs_at_work()));
}

}  // namespace o2lab
