// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/html_timeline.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "console/guest_clock.h"
#include "report/html/svg.h"
#include "report/text/text.h"

namespace o2lab {
namespace {

/// Returns a paragraph with the measurement error of each guest's clock.
std::string guest_clock_errors_html(const std::vector<Event>& events) {
  std::string out;
  for (const Event& e : events) {
    if (!e.is(event_type::kGuestClock)) continue;
    const auto clock = e.fields.at("clock").get<GuestClock>();
    int64_t error = 0, samples = 0, round_trip = std::numeric_limits<int64_t>::max();
    for (const ClockStretch& s : clock.stretches()) {
      samples += s.samples;
      round_trip = std::min(round_trip, s.round_trip_ns);
      for (const ClockPoint& p : s.points) error = std::max(error, p.error_ns);
    }
    out += fmt::format("{}node{}{} \u00b1{:.2f} ms ({} pings, best {:.2f} ms{})", out.empty() ? "" : ", ",
                       e.node, e.fields.value("incarnation", 1) > 1 ? " again" : "",
                       static_cast<double>(error) / 1e6, samples, static_cast<double>(round_trip) / 1e6,
                       clock.stretches().size() > 1 ? ", was suspended" : "");
  }
  return out.empty()
             ? ""
             : R"(<p class="soft small">Trace events are shown at the time when they happened in the guest. Uncertainty of these times for each node: )" +
                   out + "</p>\n";
}

}  // namespace

std::string timeline_legend_html() {
  return R"(<div class="legend">
<span><svg width="12" height="12"><path class="fault" d="M6 0l6 6l-6 6l-6 -6z"/></svg>fault begins or ends</span>
<span><svg width="16" height="12"><rect class="band" width="16" height="12"/></svg>fault is active</span>
<span><svg width="12" height="12"><rect class="bad" x="1" y="1" width="10" height="10"/></svg>death, fence, kernel report</span>
<span><svg width="16" height="12"><rect class="expected" x="1" y="1" width="14" height="10"/></svg>death expected</span>
<span><svg width="12" height="12"><circle class="good" cx="6" cy="6" r="5"/></svg>up, connected, recovered</span>
<span><svg width="12" height="12"><circle class="info" cx="6" cy="6" r="3.5"/></svg>down, silence, quorum</span>
<span><svg width="12" height="14"><rect class="step" x="4" width="3" height="14"/></svg>step of the case</span>
<span><svg width="16" height="12"><rect class="command" y="4" width="16" height="5"/></svg>command on a node</span>
<span><svg width="16" height="12"><rect class="recovery" width="16" height="12"/></svg>this node recovers</span>
<span><svg width="16" height="12"><path class="beats" d="M3 3v6M8 3v6M13 3v6"/></svg>heartbeat write</span>
<span><svg width="16" height="12"><rect class="member" y="4" width="16" height="2"/><rect class="connected" y="6" width="16" height="2"/></svg>one row per peer: seen as up, connected</span>
</div>
)";
}

std::string timeline_html(const CaseResult& c, const std::vector<Event>& events, const TimeOrigin& origin,
                          const ReportExtras& extras) {
  const auto beats = extras.heartbeats.find(c.folder());
  const TimelineData view{.origin = origin,
                          .shown_events = timeline_events(c, events),
                          .key_events = key_events(c, events),
                          .state_spans = build_time_spans(events, c.started, c.ended),
                          .death_windows = death_windows(c, events),
                          .heartbeats = beats == extras.heartbeats.end()
                                            ? std::map<int, std::vector<TimePoint>>()
                                            : beats->second,
                          .commands = command_bars(events, c.failed() ? 200 : 20)};
  if (view.shown_events.empty()) return "";
  const auto all = static_cast<size_t>(std::ranges::count_if(
      events, [](const Event& e) { return timeline_symbol_of(e) != TimelineSymbol::hidden; }));
  // lab/docs/timeline-picture.sh expects the picture on a line of its own.
  std::string out = fmt::format("<h3>Timeline in lab time; 0 s is {}</h3><div class=\"plot\">\n{}\n</div>",
                                origin.description, timeline_svg(c, view));
  if (c.failed()) out += timeline_legend_html();
  out += fmt::format(
      "<details><summary class=\"soft\">{} {} events as a list</summary>{}<table class=\"events\">\n",
      all > view.shown_events.size() ? fmt::format("The {} most important of", view.shown_events.size())
                                     : "These",
      all, guest_clock_errors_html(events));
  for (const Event& e : view.shown_events)
    out += fmt::format("<tr><td>{}<td>{}<td>{}\n", origin.text(e.at, 3), timeline_lane_of(e),
                       escape_html(label_of(e)));
  return out + "</table></details>\n";
}

}  // namespace o2lab
