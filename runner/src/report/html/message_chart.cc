// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/message_chart.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <set>

#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "net/message_decoder.h"
#include "net/pcapng.h"
#include "net/switch.h"

namespace o2lab {

namespace {

constexpr size_t kChartRowsBeforeDeath = 14, kChartRows = 44;

struct CapturedMessage {
  TimePoint at;
  ClusterMessage message;
  bool is_stopped = false;  ///< its first frame did not pass the switch
  std::optional<int> reply_status = {};
};

/// Returns the messages near `center`. A reply that has passed the switch is folded into its request.
std::vector<CapturedMessage> read_messages_near(const fs::path& capture, TimePoint center,
                                                const NodeNumbers& numbers) {
  constexpr size_t kMaxMessagesOnEachSide = 5000;
  MessageDecoder decoder(numbers);
  std::deque<CapturedMessage> all;
  size_t later = 0;
  read_pcapng(capture, [&](int64_t lab_ns, Frame frame, std::string_view comment) {
    if (later > kMaxMessagesOnEachSide) return;
    const TimePoint at = from_ns(lab_ns);
    for (ClusterMessage& message : decoder.add_frame(frame)) {
      all.push_back({at, std::move(message), comment == kStoppedFrameComment});
      if (at > center)
        ++later;
      else if (all.size() > kMaxMessagesOnEachSide)
        all.pop_front();
    }
  });
  std::vector<CapturedMessage> out;
  std::map<std::tuple<int, int, uint32_t>, size_t> requests;
  for (const CapturedMessage& one : all) {
    const ClusterMessage& message = one.message;
    if (message.id && !message.is_reply) {
      requests[{message.from, message.to, *message.id}] = out.size();
    } else if (message.id) {
      if (const auto request = requests.extract({message.to, message.from, *message.id}))
        out[request.mapped()].reply_status = message.status;
      if (!one.is_stopped) continue;
    }
    out.push_back(one);
  }
  return out;
}

ChartRow chart_row_of(const CapturedMessage& one, bool was_held) {
  const ClusterMessage& message = one.message;
  ChartRow row{to_ns(one.at), message.from, message.to, message.text(), one.is_stopped && !was_held};
  const int status = one.reply_status.value_or(message.status);
  const bool is_unanswered = message.id && !message.is_reply && !one.reply_status && !row.is_lost;
  const char* error = status < 0 && status > -4096 ? ::strerrorname_np(-status) : nullptr;
  if (status != 0) row.text += error != nullptr ? fmt::format(" = -{}", error) : fmt::format(" = {}", status);
  if (was_held) row.text += ", held";
  if (is_unanswered) row.text += ", no reply";
  row.is_problem = row.is_lost || is_unanswered || (status < 0 && status != -EINPROGRESS);
  return row;
}

/// Shortens a retry loop to two rounds. A single repetition stays in its place, because it may be the cause.
std::vector<ChartRow> without_repeated_rows(const std::vector<ChartRow>& rows) {
  constexpr size_t kMaxLoopRows = 10;
  std::vector<ChartRow> out;
  std::vector<int> counts;
  size_t after_note = 0;
  for (const ChartRow& row : rows) {
    size_t index = std::max(after_note, out.size() - std::min(out.size(), kMaxLoopRows));
    const auto key = [](const ChartRow& one) { return std::tie(one.from, one.to, one.text, one.is_lost); };
    for (int kept = row.from == 0 ? 1 : 2; index < out.size(); ++index)
      if (key(out[index]) == key(row) && --kept == 0) break;
    if (index == out.size()) {
      out.push_back(row);
      counts.push_back(0);
    }
    ++counts[index];
    if (row.from != 0 && row.to == 0) after_note = out.size();
  }
  for (size_t index = 0; index < out.size(); ++index)
    if (counts[index] > 1) out[index].text += fmt::format(" ({} times)", counts[index]);
  return out;
}

}  // namespace

std::vector<ChartRow> message_chart(const fs::path& capture, const CaseResult& result,
                                    const std::vector<Event>& events) {
  TimePoint failed_at = result.ended;
  std::string mentions;
  for (const Finding& finding : result.messages) {
    failed_at = std::min(failed_at, finding.at.value_or(failed_at));
    mentions += finding.text;
  }
  std::vector<ChartRow> rows;
  std::optional<TimePoint> death;
  std::map<int, TimePoint> last_releases;
  std::set<int> victims;
  for (const Event& event : events) {
    if (event.at > failed_at) continue;
    const bool kills = event.is(event_type::kTriggerFired) && event.fields.value("kills", false);
    if (kills) death = event.at;
    if (event.is(event_type::kTriggerFired)) mentions += event.fields.value("text", "");
    if (event.is(event_type::kNodeGone))
      rows.push_back({to_ns(event.at), event.node, 0, "is dead", false, true});
    const std::string disturbance =
        event.source == event_source::kFault ? event.fields.value("disturbance", "") : "";
    if (disturbance == "park" || disturbance == "reset") {
      const bool starts = event.is(event_type::kTriggerFired);
      rows.push_back({to_ns(event.at), event.node, 0,
                      disturbance == "reset" ? "has its connection reset"
                      : starts               ? "has a task parked"
                                             : "continues the parked task"});
    } else if (event.is(event_type::kMessageReleased)) {
      rows.push_back({to_ns(event.at), event.node, 0, "gets its held messages delivered"});
      if (!victims.contains(event.node)) last_releases[event.node] = event.at;
    }
    if (kills) victims.insert(event.node);
  }
  const std::vector<CapturedMessage> messages = read_messages_near(
      capture, death.value_or(failed_at), NodeNumbers(result.cluster.value_or(ClusterSettings()).numbers));
  if (messages.empty() || messages.front().at > failed_at) return {};
  for (const CapturedMessage& one : messages) {
    if (one.at > failed_at) break;
    ChartRow row =
        chart_row_of(one, one.is_stopped && (one.reply_status || one.at < last_releases[one.message.from]));
    // A recovery moves dozens of locks, which would hide its steps.
    if (death && !row.is_problem && one.message.field("class") != "recovery" &&
        !contains(mentions, one.message.field("lock")))
      row = {row.at_ns, 0, 0, "a message about another lock"};
    rows.push_back(row);
  }
  std::ranges::stable_sort(rows, {}, &ChartRow::at_ns);
  rows = without_repeated_rows(rows);
  const auto center =
      death ? std::ranges::lower_bound(rows, to_ns(*death), {}, &ChartRow::at_ns) : rows.end();
  rows.erase(rows.begin(),
             center - std::min(center - rows.begin(),
                               static_cast<ptrdiff_t>(death ? kChartRowsBeforeDeath : kChartRows)));
  if (rows.size() > kChartRows) {
    rows[kChartRows] = {rows[kChartRows].at_ns, 0, 0, "later messages are in network.pcapng"};
    rows.resize(kChartRows + 1);
  }
  return rows;
}

void write_message_chart(const fs::path& case_dir, const CaseResult& result,
                         const std::vector<Event>& events) {
  const std::vector<ChartRow> rows = message_chart(case_dir / "network.pcapng", result, events);
  if (rows.empty()) return;
  write_file(case_dir / kMessageChartText, message_chart_text(rows));
  // A merged or resumed run shifts the times of its cases.
  nlohmann::json stored = nlohmann::json::array();
  for (ChartRow row : rows) {
    row.at_ns -= to_ns(result.started);
    stored.push_back(row);
  }
  write_file(case_dir / kMessageChartRows, json_text(stored));
}

}  // namespace o2lab
