// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/config_calls.h"

#include <atomic>

#include "base/error.h"
#include "base/shell_words.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

std::atomic<int> next_mark{1};

std::string describe_membership_event(const Event& event) {
  const std::string kind = event.fields.value("class", "");
  return fmt::format(", {} {} {}", kind == "region" ? event.fields.value("region", "") : kind,
                     event.fields.value("node", ""), event.fields.value("event", ""));
}

}  // namespace

std::string ConfigCalls::run_system_call(const std::string& name, const std::string& first,
                                         const std::string* second, Duration limit) {
  const std::string mark = std::to_string(next_mark++);
  const size_t before = events_->position();
  const std::string failing =
      failing_allocation_number_ == 0 ? "" : fmt::format(" --fail-nth {}", failing_allocation_number_);
  std::string command =
      fmt::format("o2work call --mark {}{} {} {}", mark, failing, name, shell_quoted(first));
  if (second != nullptr) command += " " + shell_quoted(*second);
  std::string out = without_line_end(node_->sh(command, limit));
  const auto is_own_trace = [&](const Event& event) {
    return event.node == node_->number() && event.source == event_source::kTrace;
  };
  const auto is_mark = [&](const Event& event, const char* phase) {
    return event.is(event_type::kTraceMarker) && event.fields.value("mark", "") == mark &&
           event.fields.value("phase", "") == phase;
  };
  hub_->wait(
      fmt::format("the trace of {} to tell the end of {}", node_->name(), command), Deadline::in(60s), [&] {
        return PredicateResult{
            !events_->since(before, [&](const Event& e) { return is_own_trace(e) && is_mark(e, "end"); })
                 .empty(),
            "no mark"};
      });
  bool within = false;
  for (const Event& event : events_->since(before, is_own_trace)) {
    if (is_mark(event, "begin")) within = true;
    if (is_mark(event, "end")) break;
    if (within && event.is(event_type::kMembershipChange)) out += describe_membership_event(event);
  }
  return out;
}

ConfigCalls ConfigCalls::with_failing_allocation(int nth) const {
  ConfigCalls calls = *this;
  calls.failing_allocation_number_ = nth;
  return calls;
}

void ConfigCalls::enable_allocation_failures() {
  node_->sh(
      "set -e; cd /sys/kernel/debug; for one in failslab fail_page_alloc; do echo N > $one/ignore-gfp-wait; echo 0 > $one/verbose; done; echo 0 > fail_page_alloc/min-order; echo N > fail_page_alloc/ignore-gfp-highmem");
}

std::string ConfigCalls::read(const std::string& file) {
  return node_->sh("cat " + shell_quoted(file));
}

std::string ConfigCalls::list(const std::string& dir) {
  // Join lines instead of splitting into words, because names may contain spaces.
  return without_line_end(node_->sh(fmt::format("ls -A {} | paste -s -d ' '", shell_quoted(dir))));
}

}  // namespace o2lab
