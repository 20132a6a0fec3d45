// SPDX-License-Identifier: GPL-2.0-or-later
#include "disk/disk_rule.h"

#include <algorithm>
#include <limits>
#include <sstream>

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

class RuleTokenizer {
 public:
  explicit RuleTokenizer(std::string_view text) : all_(text), in_(all_) {}

  std::string word(const char* what) {
    std::string out;
    if (!(in_ >> out)) fail(ErrorKind::input, "disk rule '{}': missing {}", all_, what);
    return out;
  }
  uint64_t number(const char* what) {
    const std::string text = word(what);
    const std::optional<uint64_t> value = parse_number<uint64_t>(text);
    if (!value) fail(ErrorKind::input, "disk rule '{}': {} is not a valid {}", all_, text, what);
    return *value;
  }
  Duration duration(const char* what) {
    const uint64_t ns = number(what);
    if (ns > static_cast<uint64_t>(std::numeric_limits<int64_t>::max() / 4))
      fail(ErrorKind::input, "disk rule '{}': the duration given as {} is too long", all_, what);
    return Duration(static_cast<int64_t>(ns));
  }
  /// Consumes the next word and returns true if it is `expected`. Returns false at the end of the rule.
  bool optional_keyword(const char* expected) {
    std::string more;
    if (!(in_ >> more)) return false;
    if (more != expected) fail(ErrorKind::input, "disk rule '{}': unexpected '{}' at the end", all_, more);
    return true;
  }
  void end() { optional_keyword(""); }
  const std::string& all() const { return all_; }

 private:
  std::string all_;
  std::istringstream in_;
};

static_assert(std::ranges::all_of(kDiskActions,
                                  [](const DiskAction& row) { return &action_info(row.action) == &row; }),
              "the rows are in the order of DiskRule::Action");

}  // namespace

bool DiskRule::matches(bool write, uint64_t at, uint64_t bytes) const {
  if (!(write ? writes : reads)) return false;
  if (length == 0) return true;
  const uint64_t end = at + bytes;
  const uint64_t rule_end = offset + length;
  return outside ? at < offset || end > rule_end : at < rule_end && end > offset;
}

const DiskAction* find_disk_action(std::string_view name) {
  for (const DiskAction& row : kDiskActions)
    if (name == row.name) return &row;
  return nullptr;
}

const char* name_of(DiskRule::Action action) {
  return action_info(action).name;
}

const char* operations_of(const DiskRule& rule) {
  return !rule.writes ? "reads" : !rule.reads ? "writes" : "reads and writes";
}

std::string text_of(const DiskRule& rule) {
  std::string out =
      fmt::format("{} {}{}", name_of(rule.action), rule.reads ? "r" : "", rule.writes ? "w" : "");
  out += rule.length == 0 ? " all"
                          : fmt::format(" {} {} {}", rule.outside ? "out" : "in", rule.offset, rule.length);
  if (action_info(rule.action).values == DiskAction::Values::delay)
    out += fmt::format(" {} {} {}", rule.delay.count(), rule.jitter.count(), rule.seed);
  if (action_info(rule.action).values == DiskAction::Values::rate)
    out += fmt::format(" {}", rule.bytes_per_second);
  if (rule.path != 0) out += fmt::format(" path {}", rule.path);
  return out;
}

DiskRule parse_disk_rule(std::string_view text) {
  RuleTokenizer tokens(text);
  DiskRule rule;
  const std::string name = tokens.word("action");
  const DiskAction* row = find_disk_action(name);
  if (row == nullptr) fail(ErrorKind::input, "disk rule '{}': {} is not a known action", tokens.all(), name);
  rule.action = row->action;
  const std::string operations = tokens.word("operations");
  if (operations != "r" && operations != "w" && operations != "rw")
    fail(ErrorKind::input, "disk rule '{}': the operations must be r, w or rw", tokens.all());
  rule.reads = operations[0] == 'r';
  rule.writes = operations.back() == 'w';
  if (const std::string range = tokens.word("range"); range != "all") {
    if (range != "in" && range != "out")
      fail(ErrorKind::input, "disk rule '{}': {} is not a range: use all, in or out", tokens.all(), range);
    rule.outside = range == "out";
    rule.offset = tokens.number("offset");
    rule.length = tokens.number("length");
    if (rule.length == 0 || rule.offset + rule.length < rule.offset)
      fail(ErrorKind::input, "disk rule '{}': the range is empty or overflows", tokens.all());
  }
  if (action_info(rule.action).values == DiskAction::Values::delay) {
    rule.delay = tokens.duration("delay");
    rule.jitter = tokens.duration("jitter");
    rule.seed = tokens.number("seed");
    if (rule.jitter > rule.delay)
      fail(ErrorKind::input, "disk rule '{}': the jitter is more than the delay", tokens.all());
  }
  if (action_info(rule.action).values == DiskAction::Values::rate) {
    rule.bytes_per_second = tokens.number("rate");
    if (rule.bytes_per_second == 0)
      fail(ErrorKind::input, "disk rule '{}': the rate must not be 0: use hang instead", tokens.all());
  }
  if (tokens.optional_keyword("path")) rule.path = static_cast<int>(tokens.number("path"));
  tokens.end();
  return rule;
}

}  // namespace o2lab
