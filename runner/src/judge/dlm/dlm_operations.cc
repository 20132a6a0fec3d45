// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_operations.h"

#include <algorithm>
#include <cstdlib>
#include <map>

#include "judge/events/timeline.h"
#include "stack/dlm_line.h"

namespace o2lab {

namespace {

/// A console line can reach the host this much later than a frame or a line of another node.
constexpr Duration kConsoleDelay = 2s;

using Period = std::pair<TimePoint, TimePoint>;

std::vector<Period> find_disturbed_periods(const std::vector<Event>& timeline) {
  std::vector<Period> out;
  std::multimap<int, size_t> stalls;  // by node: the index in `out` of each hold or park in force
  for (const Event& event : timeline) {
    if (!is_disturbance(event)) continue;
    const std::string kind = event.is(event_type::kTriggerFired) ? event.fields.value("disturbance", "") : "";
    const bool stalls_node = kind == "hold" || kind == "park";
    if (stalls_node) stalls.emplace(event.node, out.size());
    out.emplace_back(event.at, stalls_node ? TimePoint::max() : event.at);
    const auto stall = stalls.find(event.node);
    if (stall != stalls.end() && (event.is(event_type::kMessageReleased) || event.is(event_type::kNodeGone)))
      out[stalls.extract(stall).mapped()].second = event.at;
  }
  if (out.empty()) return out;
  for (const Span& span : build_time_spans(timeline, TimePoint::min(), TimePoint::max())) {
    if (span.kind != Span::Kind::fault) continue;
    // TCP and SCTP double their retransmission timeouts while a peer is silent.
    const bool delays_transport = std::ranges::any_of(timeline, [&](const Event& event) {
      return event.at == span.to &&
             (event.is(event_type::kNetworkFaultOver) || event.is(event_type::kNodeResumed));
    });
    out.emplace_back(span.from, delays_transport ? span.to + (span.to - span.from) + 3s : span.to);
  }
  return out;
}

/// Returns the time of the line `end`. The kernel's timestamps exclude a delay on its way to the host.
TimePoint end_time_of(const Event& begin, const Event& end) {
  const auto stamp_of = [](const Event& event) {
    const std::string text = event.fields.value("text", "");
    return text.starts_with('[') ? std::strtod(text.c_str() + 1, nullptr) : 0;
  };
  if (stamp_of(begin) <= 0 || stamp_of(end) < stamp_of(begin)) return end.at;
  return std::min(end.at, begin.at + std::chrono::round<Duration>((stamp_of(end) - stamp_of(begin)) * 1s));
}

}  // namespace

bool is_disturbance(const Event& event) {
  return (event.source == event_source::kFault && !event.is(event_type::kTriggerArmed)) ||
         event.source == event_source::kDisk || event.is(event_type::kLinkPolicy) ||
         event.is(event_type::kNodeGone) || event.is(event_type::kNodeDied);
}

std::vector<DlmOperation> find_ordinary_dlm_operations(const std::vector<Event>& timeline) {
  struct Member {
    bool is_leaving = false;
    int recovered_deaths = 0;
    const Event *recovery = nullptr, *release = nullptr;  ///< the lines with which they began
  };
  std::map<std::pair<int, std::string>, Member> members;
  const std::vector<Period> disturbed = find_disturbed_periods(timeline);
  std::vector<DlmOperation> out;
  // A release that was cut short leaves its peers waiting for a FIN or an ACK, which delays their own
  // release.
  TimePoint first_unclean_release = TimePoint::max();
  int deaths = 0;
  for (const Event& event : timeline) {
    if (event.is(event_type::kNodeGone)) ++deaths;
    const std::optional<DlmLine> line = parse_dlm_line(event);
    if (!line) continue;
    Member& member = members[{event.node, line->lockspace}];
    const auto end = [&](DlmOperation::Kind kind, const Event*& begin) {
      if (begin == nullptr) return;
      const DlmOperation operation{kind, event.node, line->lockspace, begin->at, end_time_of(*begin, event)};
      begin = nullptr;
      const bool is_disturbed = std::ranges::any_of(disturbed, [&](const Period& period) {
        return period.first <= operation.to && period.second >= operation.from - kConsoleDelay;
      });
      const bool is_release = kind == DlmOperation::Kind::release;
      if (!is_disturbed && member.recovered_deaths == deaths &&
          !(is_release && first_unclean_release < operation.to - 1s))
        out.push_back(operation);
      if (is_release && (is_disturbed || operation.to - operation.from >= kMaxDlmPause))
        first_unclean_release = std::min(first_unclean_release, operation.to);
    };
    if (line->kind == DlmLine::Kind::joining) member = {.recovered_deaths = deaths};
    if (line->kind == DlmLine::Kind::leaving) member.is_leaving = true;
    if (line->kind == DlmLine::Kind::recovering) member.recovery = &event;
    if (line->kind == DlmLine::Kind::group_changed && member.is_leaving) member.release = &event;
    if (line->kind == DlmLine::Kind::released) end(DlmOperation::Kind::release, member.release);
    if (line->kind == DlmLine::Kind::recovered) {
      end(DlmOperation::Kind::recovery, member.recovery);
      member.recovered_deaths = deaths;
    }
  }
  return out;
}

std::optional<TimePoint> find_removal_by_peer(const std::vector<Event>& timeline, const DlmOperation& release,
                                              int peer, TimePoint until) {
  std::optional<TimePoint> last;
  bool is_leaving = false, has_left_this_lockspace = false;
  for (const Event& event : timeline) {
    const std::optional<DlmLine> line =
        event.node == peer && event.at <= until ? parse_dlm_line(event) : std::nullopt;
    if (!line) continue;
    const bool is_same = line->lockspace == release.lockspace;
    if (line->kind == DlmLine::Kind::joining || line->kind == DlmLine::Kind::leaving)
      is_leaving = line->kind == DlmLine::Kind::leaving;
    if (is_same && line->kind == DlmLine::Kind::added && line->member == release.node)
      has_left_this_lockspace = false;
    // The peer answers only when it shares no lockspace with the node, so the last removal counts.
    if ((line->kind == DlmLine::Kind::removed && line->member == release.node) ||
        (line->kind == DlmLine::Kind::group_changed && is_leaving)) {
      last = event.at;
      has_left_this_lockspace = has_left_this_lockspace || is_same;
    }
  }
  return has_left_this_lockspace ? last : std::nullopt;
}

}  // namespace o2lab
