// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/schedule.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <random>

#include "base/error.h"
#include "base/text/strings.h"
#include "model/quorum_rule.h"

namespace o2lab {

namespace {

constexpr std::array kFatalFaults = {FatalFault::power_cut, FatalFault::crash, FatalFault::disk_hang,
                                     FatalFault::isolation};
constexpr std::array kTolerableFaults = {TolerableFault::slow_disk, TolerableFault::late_frames,
                                         TolerableFault::lost_frames, TolerableFault::short_pause,
                                         TolerableFault::clock_step};
constexpr int kMaxScheduleNodes = 32;

/// Random numbers that are the same for a seed with every standard library, unlike std's distributions.
class PortableRandom {
 public:
  explicit PortableRandom(uint64_t seed) : engine_(seed) {}
  /// Returns a number from 0 to `bound` - 1.
  size_t below(size_t bound) { return static_cast<size_t>(engine_() % bound); }
  int node(int nodes) { return 1 + static_cast<int>(below(static_cast<size_t>(nodes))); }

 private:
  std::mt19937_64 engine_;
};

ScheduleRound make_random_fault_round(PortableRandom& random, int nodes, const NodeNumbers& numbers,
                                      bool must_be_fatal) {
  ScheduleRound round;
  round.lead = std::chrono::milliseconds(1000 + 500 * random.below(7));
  for (size_t remaining = random.below(3); remaining > 0; --remaining) {
    const ScheduleRound::Trouble tolerable{kTolerableFaults[random.below(kTolerableFaults.size())],
                                           random.node(nodes)};
    if (std::find(round.troubles.begin(), round.troubles.end(), tolerable) == round.troubles.end())
      round.troubles.push_back(tolerable);
  }
  const bool is_fatal_round = random.below(4) > 0;
  const FatalFault fatal = kFatalFaults[random.below(kFatalFaults.size())];
  const int victim = random.node(nodes);
  if (!is_fatal_round && !must_be_fatal) return round;
  round.blow = fatal;
  // When two nodes lose each other, quorum chooses the victim, whichever was cut off.
  const bool other_fences = fatal == FatalFault::isolation && nodes == 2 &&
                            !decide_quorum(victim, {1, 2}, {victim}, numbers).fences;
  round.victim = other_fences ? 3 - victim : victim;
  return round;
}

template <class Enum, size_t N>
Enum parse_enum_name(const std::array<Enum, N>& all, const std::string& name, const char* what) {
  for (const Enum one : all)
    if (name == name_of(one)) return one;
  fail(ErrorKind::input, "schedule: \"{}\" is not a valid {}", name, what);
}

int parse_node_number_field(const nlohmann::json& json, const char* key, int nodes) {
  const int node = json.at(key).get<int>();
  if (node < 1 || node > nodes)
    fail(ErrorKind::input,
         "fault schedule: {} {} is not a node of this cluster: use a node number from 1 to {}", key, node,
         nodes);
  return node;
}

ScheduleRound round_from_json(const nlohmann::json& json, int nodes) {
  ScheduleRound round;
  const int64_t lead = json.at("lead_ms").get<int64_t>();
  if (lead < 0 || lead > 600'000)
    fail(ErrorKind::input, "schedule: lead_ms {} is out of range: use 0 to 600000", lead);
  round.lead = std::chrono::milliseconds(lead);
  for (const nlohmann::json& tolerable : json.value("nuisances", nlohmann::json::array()))
    round.troubles.push_back(
        {parse_enum_name(kTolerableFaults, tolerable.at("what").get<std::string>(), "nuisance"),
         parse_node_number_field(tolerable, "node", nodes)});
  if (!json.contains("blow")) return round;
  round.blow = parse_enum_name(kFatalFaults, json.at("blow").get<std::string>(), "blow");
  round.victim = parse_node_number_field(json, "victim", nodes);
  return round;
}

/// Minimises a failing fault schedule: tries smaller schedules, up to a maximum number of attempts, and keeps
/// each one that still fails.
class FailingScheduleMinimizer {
 public:
  FailingScheduleMinimizer(Schedule failing, int budget, const std::function<bool(const Schedule&)>& fails)
      : best_(std::move(failing)), budget_(budget), fails_(fails) {}

  bool keep_if_failing(const Schedule& smaller) {
    if (budget_ <= 0 || std::ranges::count(tried_, smaller) > 0) return false;
    --budget_;
    tried_.push_back(smaller);
    if (!fails_(smaller)) return false;
    best_ = smaller;
    return true;
  }

  /// Tries to drop half of the rounds or steps at a time, then a quarter, and so on down to single ones.
  /// `kept` is the number of items at the end that stay.
  template <class Item>
  void drop_items(std::vector<Item> Schedule::*items, size_t kept) {
    const auto count = [&] { return (best_.*items).size(); };
    for (size_t chunk = (count() + 1 - kept) / 2; chunk > 0 && count() > 1;
         chunk = chunk == 1 ? 0 : (chunk + 1) / 2)
      for (size_t at = count() - kept; at > 0 && count() > 1;) {
        const size_t from = at > chunk ? at - chunk : 0;
        Schedule smaller = best_;
        std::vector<Item>& rest = smaller.*items;
        rest.erase(rest.begin() + static_cast<ptrdiff_t>(from), rest.begin() + static_cast<ptrdiff_t>(at));
        if (!rest.empty()) keep_if_failing(smaller);
        at = std::min(from, count());
      }
  }
  /// A sequence ends with the step that has failed, and that step mostly needs few of those before it.
  void keep_last_steps() {
    for (ptrdiff_t count = 1; count < std::ssize(best_.steps); count *= 2) {
      Schedule smaller = best_;
      smaller.steps.erase(smaller.steps.begin(), smaller.steps.end() - count);
      keep_if_failing(smaller);
    }
  }
  void drop_actions() {
    for (size_t step = best_.steps.size(); step-- > 0;)
      for (ptrdiff_t index = std::ssize(split_at(best_.steps[step], ';')); index-- > 0;) {
        std::vector<std::string> actions = split_at(best_.steps[step], ';');
        actions.erase(actions.begin() + index);
        Schedule smaller = best_;
        smaller.steps[step] = trimmed(fmt::format("{}", fmt::join(actions, ";")));
        if (!actions.empty()) keep_if_failing(smaller);
      }
  }
  void drop_tolerable_faults() {
    for (size_t r = best_.rounds.size(); r-- > 0;)
      for (size_t t = best_.rounds[r].troubles.size(); t-- > 0;) {
        Schedule smaller = best_;
        smaller.rounds[r].troubles.erase(smaller.rounds[r].troubles.begin() + static_cast<ptrdiff_t>(t));
        keep_if_failing(smaller);
      }
  }
  void drop_fatal_faults() {
    for (ScheduleRound& round : std::vector(best_.rounds)) {
      const auto at = std::find(best_.rounds.begin(), best_.rounds.end(), round);
      if (at == best_.rounds.end() || !round.blow || round.troubles.empty()) continue;
      Schedule smaller = best_;
      ScheduleRound& mild = smaller.rounds[static_cast<size_t>(at - best_.rounds.begin())];
      mild.blow.reset();
      mild.victim = 0;
      keep_if_failing(smaller);
    }
  }
  Schedule best() const { return best_; }

 private:
  Schedule best_;
  std::vector<Schedule> tried_;
  int budget_;
  const std::function<bool(const Schedule&)>& fails_;
};

}  // namespace

const char* name_of(FatalFault fault) {
  switch (fault) {
    case FatalFault::power_cut:
      return "power_cut";
    case FatalFault::crash:
      return "crash";
    case FatalFault::disk_hang:
      return "disk_hang";
    case FatalFault::isolation:
      return "isolation";
  }
  return "?";
}

const char* name_of(TolerableFault fault) {
  switch (fault) {
    case TolerableFault::slow_disk:
      return "slow_disk";
    case TolerableFault::late_frames:
      return "late_frames";
    case TolerableFault::lost_frames:
      return "lost_frames";
    case TolerableFault::short_pause:
      return "short_pause";
    case TolerableFault::clock_step:
      return "clock_step";
  }
  return "?";
}

Schedule make_schedule(uint64_t seed, int nodes, int rounds, const NodeNumbers& numbers) {
  if (nodes < 2 || nodes > kMaxScheduleNodes)
    fail(ErrorKind::input, "a fault schedule needs 2 to {} nodes, not {}", kMaxScheduleNodes, nodes);
  if (rounds < 1) fail(ErrorKind::input, "a fault schedule needs at least one round, not {}", rounds);
  Schedule schedule{seed, nodes, {}};
  PortableRandom random(seed);
  for (int i = 0; i < rounds; ++i)
    schedule.rounds.push_back(make_random_fault_round(random, nodes, numbers, i == 0));
  return schedule;
}

std::string describe(const ScheduleRound& round) {
  std::vector<std::string> parts;
  for (const ScheduleRound::Trouble& tolerable : round.troubles)
    parts.push_back(fmt::format("{} on node {}", name_of(tolerable.what), tolerable.node));
  if (round.blow) parts.push_back(fmt::format("{} of node {}", name_of(*round.blow), round.victim));
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(round.lead).count();
  return parts.empty() ? fmt::format("{} ms of quiet", ms)
                       : fmt::format("{} (lead {} ms)", fmt::join(parts, ", "), ms);
}

nlohmann::json to_json(const Schedule& schedule) {
  if (!schedule.steps.empty())
    return {{"seed", schedule.seed}, {"nodes", schedule.nodes}, {"steps", schedule.steps}};
  nlohmann::json rounds = nlohmann::json::array();
  for (const ScheduleRound& round : schedule.rounds) {
    nlohmann::json out = {
        {"lead_ms", std::chrono::duration_cast<std::chrono::milliseconds>(round.lead).count()}};
    for (const ScheduleRound::Trouble& tolerable : round.troubles)
      out["nuisances"].push_back({{"what", name_of(tolerable.what)}, {"node", tolerable.node}});
    if (round.blow) {
      out["blow"] = name_of(*round.blow);
      out["victim"] = round.victim;
    }
    rounds.push_back(std::move(out));
  }
  return {{"seed", schedule.seed}, {"nodes", schedule.nodes}, {"rounds", std::move(rounds)}};
}

Schedule schedule_from_json(const nlohmann::json& json) {
  try {
    Schedule schedule{json.at("seed").get<uint64_t>(), json.at("nodes").get<int>(), {}};
    if (schedule.nodes < 2 || schedule.nodes > kMaxScheduleNodes)
      fail(ErrorKind::input, "schedule: nodes {} is out of range: use 2 to {}", schedule.nodes,
           kMaxScheduleNodes);
    schedule.steps = json.value("steps", schedule.steps);
    if (!schedule.steps.empty()) return schedule;
    for (const nlohmann::json& round : json.at("rounds"))
      schedule.rounds.push_back(round_from_json(round, schedule.nodes));
    if (schedule.rounds.empty()) fail(ErrorKind::input, "schedule: no rounds");
    return schedule;
  } catch (const nlohmann::json::exception& e) {
    fail(ErrorKind::input, "schedule: {}", e.what());
  }
}

Schedule shrink(Schedule failing, int budget, const std::function<bool(const Schedule&)>& fails) {
  FailingScheduleMinimizer shrinker(std::move(failing), budget, fails);
  shrinker.keep_last_steps();
  shrinker.drop_items(&Schedule::steps, 1);
  shrinker.drop_actions();
  shrinker.drop_items(&Schedule::rounds, 0);
  shrinker.drop_tolerable_faults();
  shrinker.drop_fatal_faults();
  return shrinker.best();
}

}  // namespace o2lab
