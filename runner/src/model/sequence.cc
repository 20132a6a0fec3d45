// SPDX-License-Identifier: GPL-2.0-or-later
#include "model/sequence.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>

#include "base/error.h"
#include "base/text/strings.h"
#include "base/text/units.h"
#include "model/step_plan.h"

namespace o2lab::model {

namespace {

using Target = VerbInfo::Target;
using Mode = VerbInfo::Mode;

constexpr auto kVerbs = std::to_array<VerbInfo>({
    {"disk-hang", Target::disk, "--for", "--volume --reads --writes"},
    {"disk-fail", Target::disk, "--for", "--volume --reads --writes"},
    {"disk-delay", Target::disk, "--for --by", "--volume --reads --writes"},
    {"disk-stale", Target::disk, "--for", "--volume --reads"},
    {"disk-drop", Target::disk, "--for", "--volume"},
    {"disk-corrupt", Target::disk, "--for", "--volume --reads --writes"},
    {"cut", Target::link, "--for", "PEERS --one-way"},
    {"drop", Target::link, "--for --percent", "PEERS --one-way"},
    {"delay", Target::link, "--for --by", "PEERS --one-way"},
    {"reset-connections", Target::link, "--for", "PEERS --one-way"},
    {"kill", Target::power, "", ""},
    {"panic", Target::command, "", ""},
    {"power-on", Target::power, "", ""},
    {"pause", Target::command, "--for", ""},
    {"clock", Target::command, "--for --by", ""},
    {"clock-drift", Target::command, "--for --percent", ""},
    {"start", Target::command, "", "--volume", Mode::disk_heartbeat},
    {"stop", Target::command, "", "--volume", Mode::disk_heartbeat},
    {"remove-peer", Target::command, "PEERS", "", Mode::disk_heartbeat},
    {"add-peer", Target::command, "", "PEERS", Mode::disk_heartbeat},
    {"set-threshold", Target::command, "", "--by", Mode::disk_heartbeat},
    {"set-idle-timeout", Target::command, "", "--by"},
    {"set-keepalive-delay", Target::command, "", "--by"},
    {"link", Target::command, "", "PEERS --volume", Mode::symlinks},
    {"unlink", Target::command, "", "PEERS --volume", Mode::symlinks},
    {"use-region", Target::command, "--for --volume", "", Mode::symlinks},
});
static_assert(kVerbs.size() == static_cast<size_t>(Verb::use_region) + 1);

constexpr Duration kMaxTime = 1h;

bool accepts(const VerbInfo& verb, const std::string& option) {
  return contains(fmt::format(" --at {} {} ", verb.required, verb.optional), " " + option + " ");
}

Verb parse_verb(const std::string& word) {
  std::vector<std::string> names;
  for (const VerbInfo& verb : kVerbs) {
    if (word == verb.name) return static_cast<Verb>(names.size());
    names.emplace_back(verb.name);
  }
  fail(ErrorKind::input, "{} is not an action: use one of {}", word, fmt::join(names, ", "));
}

std::string list_text(Numbers numbers, const std::string& prefix) {
  return fmt::format("{}{}", prefix, fmt::join(elements_of(numbers), "," + prefix));
}

Numbers parse_list(const std::string& word, const std::string& prefix, Numbers all) {
  if (word == "all") return all;
  Numbers out;
  for (const std::string& item : split_at(word, ',')) {
    const int number =
        item.starts_with(prefix) ? parse_number<int>(item.substr(prefix.size())).value_or(-1) : -1;
    if (!elements_of(all).contains(number))
      fail(ErrorKind::input, "the cluster does not have \"{}\": use all, or some of {}", item,
           list_text(all, prefix));
    out.set(number);
  }
  return out;
}

/// Parses a sum such as "write_timeout-3s".
Duration parse_time(const std::string& word, const O2cbTimeouts& timeouts) {
  const std::map<std::string, Duration> named{{"write_timeout", timeouts.write_timeout()},
                                              {"dead_time", timeouts.dead_time()},
                                              {"idle_timeout", timeouts.idle_timeout},
                                              {"quorum_delay", timeouts.still_up_delay()},
                                              {"disk_deadline", timeouts.write_timeout_latest()},
                                              {"quorum_deadline", timeouts.quorum_decision_latest()}};
  Duration sum = 0s;
  for (size_t from = 0; from < word.size();) {
    const size_t end = std::min(word.find_first_of("+-", from), word.size());
    const std::string term = word.substr(from, end - from);
    const std::optional<Duration> time = named.contains(term) ? named.at(term) : parse_time_with_unit(term);
    if (!time || *time > kMaxTime)
      fail(
          ErrorKind::input,
          "{} is not a time of at most 1h: add or subtract terms such as 3s, write_timeout, dead_time, idle_timeout, quorum_delay, disk_deadline and quorum_deadline",
          word);
    sum += from > 0 && word[from - 1] == '-' ? -*time : *time;
    from = end + 1;
  }
  // A sequence also runs with shorter timeouts than those that it was written for.
  return std::max<Duration>(sum, 0s);
}

std::string time_text(Duration time) {
  return time % 1s == 0s ? fmt::format("{}s", time / 1s) : fmt::format("{}ms", time / 1ms);
}

void parse_value(Action& action, const std::string& option, const std::string& value,
                 const ClusterShape& shape) {
  if (option == "--volume") action.regions = parse_list(value, "", shape.all_regions());
  if (option == "--at") action.at = parse_time(value, shape.timeouts);
  if (option == "--for") action.length = std::max<Duration>(parse_time(value, shape.timeouts), 1ms);
  if (option == "--by") action.by = parse_time(value, shape.timeouts);
  if (option != "--percent") return;
  const int min = action.verb == Verb::drop ? 1 : -10;
  action.percent = parse_number<int>(value).value_or(min - 1);
  if (action.percent < min || action.percent > 10)
    fail(ErrorKind::input, "--percent {}: use {} to 10", value, min);
}

Action parse_action(const std::vector<std::string>& words, const ClusterShape& shape) {
  Action action{.verb = parse_verb(words.at(0)), .peers = shape.all_nodes(), .regions = shape.all_regions()};
  const VerbInfo& verb = info_of(action.verb);
  if (words.size() < 2) fail(ErrorKind::input, "{} needs nodes, such as node1,node2 or all", verb.name);
  action.nodes = parse_list(words[1], "node", shape.all_nodes());
  std::set<std::string> given;
  for (size_t i = 2; i < words.size(); ++i) {
    const std::string option = i == 2 && !words[i].starts_with("-") ? "PEERS" : words[i];
    if (!accepts(verb, option))
      fail(ErrorKind::input, "{} does not take {}: use {}", verb.name, words[i],
           fmt::join(split_words(fmt::format("{} {} --at", verb.required, verb.optional)), ", "));
    given.insert(option);
    if (option == "PEERS") {
      action.peers = parse_list(words[i], "node", shape.all_nodes());
    } else if (option != "--reads" && option != "--writes" && option != "--one-way") {
      if (++i == words.size()) fail(ErrorKind::input, "{} needs a value", option);
      parse_value(action, option, words[i], shape);
    }
  }
  for (const std::string& option : split_words(verb.required))
    if (!given.contains(option)) fail(ErrorKind::input, "{} needs {}", verb.name, option);
  action.reads = given.contains("--reads") || !given.contains("--writes");
  action.writes = given.contains("--writes") || !given.contains("--reads");
  action.one_way = given.contains("--one-way");
  return action;
}

std::string action_text(const Action& action, const ClusterShape& shape) {
  const VerbInfo& verb = info_of(action.verb);
  std::string out = fmt::format("{} {}", verb.name,
                                action.nodes == shape.all_nodes() ? "all" : list_text(action.nodes, "node"));
  const auto add = [&](const std::string& option, bool is_set, const std::string& value) {
    if (accepts(verb, option) && (is_set || contains(verb.required, option)))
      out += " " + trimmed((option == "PEERS" ? "" : option) + " " + value);
  };
  add("PEERS", action.peers != shape.all_nodes(), list_text(action.peers, "node"));
  add("--volume", action.regions != shape.all_regions(), list_text(action.regions, ""));
  add("--reads", !action.writes, "");
  add("--writes", !action.reads, "");
  add("--one-way", action.one_way, "");
  add("--by", action.by != 0s, time_text(action.by));
  add("--percent", true, std::to_string(action.percent));
  add("--at", action.at != 0s, time_text(action.at));
  add("--for", true, time_text(action.length));
  return out;
}

}  // namespace

std::set<int> elements_of(Numbers numbers) {
  std::set<int> out;
  for (int number = 0; number <= kMaxNodes; ++number)
    if (numbers[number]) out.insert(number);
  return out;
}

const VerbInfo& info_of(Verb verb) {
  return kVerbs.at(static_cast<size_t>(verb));
}

std::vector<std::string> step_lines_of(std::string_view sequence) {
  std::vector<std::string> out;
  for (const std::string& line : split_lines(sequence))
    if (std::string step = trimmed(line.substr(0, line.find('#'))); !step.empty())
      out.push_back(std::move(step));
  return out;
}

Step parse_step(const std::string& line, const ClusterShape& shape) try {
  Step step;
  for (const std::string& action : split_at(line, ';'))
    if (const std::vector<std::string> words = split_words(action); !words.empty())
      step.push_back(parse_action(words, shape));
  if (const std::string error = step_error(step, shape); !error.empty()) fail(ErrorKind::input, "{}", error);
  return step;
} catch (const Error& error) {
  fail(ErrorKind::input, "step \"{}\": {}", line, error.what());
}

std::string text_of(const Step& step, const ClusterShape& shape) {
  std::vector<std::string> actions;
  for (const Action& action : step) actions.push_back(action_text(action, shape));
  return fmt::format("{}", fmt::join(actions, "; "));
}

}  // namespace o2lab::model
