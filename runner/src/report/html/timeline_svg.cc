// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the timeline of a case as SVG; see svg.h.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "base/text/valid_text.h"
#include "report/html/svg.h"
#include "report/html/timeline_labels.h"
#include "report/text/incident_groups.h"
#include "report/text/text.h"

namespace o2lab {
namespace {

constexpr double kKeyRowHeightPx = 16;
constexpr double kAxisHeightPx = 22;
constexpr double kEventRowHeightPx = 30;
constexpr double kHeartbeatRowHeightPx = 8;
constexpr double kCommandBarHeightPx = 5;
constexpr double kPeerRowHeightPx = 6;
constexpr double kPhaseRowHeightPx = 14;
constexpr size_t kMaxFailoversDrawn = 6;
constexpr size_t kMaxPeerRowsPerNode = 16;
// Limits for the number of bars that show when a node saw a peer as up or was connected to it. Thousands of
// bars would be unreadable. Each pair of nodes still gets a few, because an empty row would look as if the
// two nodes had never been connected.
constexpr size_t kMaxPeerStateBarsDrawn = 240;
constexpr size_t kMinStateBarsPerNodePair = 3;

/// Returns the distance in seconds between the ticks of a time axis that is `seconds` long. The distance is
/// the smallest value of 1, 2 or 5 times a power of ten that gives at most ten ticks.
double axis_tick_step_seconds(double seconds) {
  const double rough = std::max(seconds, 1e-6) / 10;
  const double power = std::pow(10, std::floor(std::log10(rough)));
  for (const double factor : {1.0, 2.0, 5.0})
    if (factor * power >= rough * 0.999) return factor * power;
  return 10 * power;
}

const char* css_class_of(TimelineSymbol mark) {
  switch (mark) {
    case TimelineSymbol::fault:
      return "fault";
    case TimelineSymbol::bad:
      return "bad";
    case TimelineSymbol::good:
      return "good";
    case TimelineSymbol::info:
      return "info";
    default:
      return "step";
  }
}

struct TimelineLane {
  double top = 0;
  double height = 0;
  std::vector<int> peers;  ///< numbers of the peer nodes that have a row in this lane, from top to bottom
  double marks() const { return top + kEventRowHeightPx / 2; }
  double beats() const { return top + kEventRowHeightPx; }
  double peer(int number) const {
    const auto at = std::find(peers.begin(), peers.end(), number) - peers.begin();
    return top + kEventRowHeightPx + kHeartbeatRowHeightPx + kPeerRowHeightPx * static_cast<double>(at);
  }
};

/// One phase of a failover, in a row of its own.
struct TimelinePhaseRow {
  FailoverPhase phase;
  TimePoint from, to;
  std::string label;
  double y = 0;
};

class TimelineRenderer {
 public:
  TimelineRenderer(const CaseResult& result, const TimelineData& view)
      : view_(view),
        from_(to_seconds(result.started - view.origin.at)),
        length_(std::max(to_seconds(result.duration()), 1e-3)),
        top_(kKeyRowHeightPx * static_cast<double>(view.key_events.size())),
        bottom_(top_) {
    int nodes = result.nodes;
    for (const Event& e : view.shown_events) nodes = std::max(nodes, e.node);
    for (const Span& s : view.state_spans) nodes = std::max(nodes, s.node);
    add_lane("case", 0);
    for (int n = 1; n <= std::min(nodes, 32); ++n) add_lane(fmt::format("node{}", n), n);
    add_lane("network", 0);
    add_lane("disk", 0);
    add_failover_lane(result);
  }

  std::string draw() {
    out_ = fmt::format(
        R"(<svg class="timeline" width="100%" height="{:.0f}" role="img" aria-label="Timeline of the case">)",
        bottom_ + kAxisHeightPx);
    for (const auto& [name, lane] : lanes_)
      out_ += fmt::format(R"(<text class="lane" x="-58" y="{:.0f}">{}</text>)", lane.marks() + 4, name);
    draw_axis();
    // The x coordinates within this element are seconds. Zooming then has to change only its viewBox.
    out_ += fmt::format(
        R"(<svg class="spans" viewBox="{0:.4f} 0 {1:.4f} {2:.0f}" height="{2:.0f}" preserveAspectRatio="none">)",
        from_, length_, bottom_);
    draw_spans();
    draw_death_windows();
    draw_commands();
    draw_heartbeats();
    draw_phase_bars();
    out_ += "</svg>";
    draw_phase_labels();
    draw_key_events();
    draw_marks();
    return out_ + "</svg>";
  }

 private:
  /// `number` is 0 unless the lane is that of a node.
  void add_lane(const std::string& name, int number) {
    TimelineLane lane;
    lane.top = bottom_ + 3;
    lane.height = kEventRowHeightPx;
    if (number > 0) {
      for (const Span& s : view_.state_spans)
        if (s.peer > 0 && s.peer <= 32 && s.node == number &&
            std::find(lane.peers.begin(), lane.peers.end(), s.peer) == lane.peers.end())
          lane.peers.push_back(s.peer);
      std::sort(lane.peers.begin(), lane.peers.end());
      if (lane.peers.size() > kMaxPeerRowsPerNode) lane.peers.resize(kMaxPeerRowsPerNode);
      lane.height += kHeartbeatRowHeightPx + kPeerRowHeightPx * static_cast<double>(lane.peers.size());
    }
    bottom_ = lane.top + lane.height;
    lanes_[name] = lane;
  }

  void add_failover_lane(const CaseResult& result) {
    size_t failovers = 0;
    for (const Incident& incident : result.incidents) {
      const FailoverSpans spans(incident);
      if (spans.spans().empty() || ++failovers > kMaxFailoversDrawn) continue;
      if (failovers == 1) lanes_["failover"].top = bottom_ - 3;
      bottom_ += 5;
      for (const FailoverSpan& span : spans.spans()) {
        phase_rows_.push_back({span.phase, result.started + span.begin,
                               span.end ? result.started + *span.end : result.ended,
                               fmt::format("node{}: {} {}", incident.node, title_of(span.phase),
                                           phase_seconds_text(spans, span.phase, " s")),
                               bottom_ + kPhaseRowHeightPx / 2});
        bottom_ += kPhaseRowHeightPx;
      }
    }
  }

  void draw_phase_bars() {
    for (const TimelinePhaseRow& row : phase_rows_)
      draw_rectangle((std::string("phase ") + name_of(row.phase)).c_str(), row.from,
                     std::max(row.to, row.from + std::chrono::round<Duration>(length_ / 600 * 1s)), row.y - 5,
                     10, "");
  }

  /// A label is on the side of its anchor that has more space, so it covers only a bar that crosses the
  /// middle.
  void draw_phase_labels() {
    for (const TimelinePhaseRow& row : phase_rows_) {
      const TimePoint anchor = position(row.to) <= 0.45 ? row.to : row.from;
      out_ +=
          fmt::format(R"(<svg class="key" data-t="{:.4f}" x="{:.2f}%" y="{:.0f}">{}</svg>)", seconds(anchor),
                      100 * position(anchor), row.y, key_label_svg(position(anchor), row.label));
    }
  }

  double seconds(TimePoint t) const {
    return std::clamp(to_seconds(t - view_.origin.at), from_, from_ + length_);
  }
  double position(TimePoint t) const { return (seconds(t) - from_) / length_; }

  void draw_axis() {
    const double step = axis_tick_step_seconds(length_);
    const int digits = std::clamp(static_cast<int>(std::ceil(-std::log10(step) - 1e-9)), 0, 6);
    out_ += R"(<g class="axis">)";
    for (int i = static_cast<int>(std::ceil(from_ / step)); i * step <= from_ + length_ * 1.0001; ++i)
      out_ += fmt::format(R"(<line class="grid" x1="{0:.2f}%" x2="{0:.2f}%" y1="{1:.0f}" y2="{2:.0f}"/>)"
                          R"(<text class="tick{3}" x="{0:.2f}%" y="{4:.0f}">{5:.{6}f} s</text>)",
                          100 * (i * step - from_) / length_, top_, bottom_, i % 2 == 0 ? "" : " w600",
                          bottom_ + 15, i * step, digits);
    out_ += "</g>";
  }

  void draw_rectangle(const char* kind, const Span& s, double y, double height, const std::string& label) {
    draw_rectangle(kind, s.from, s.to, y, height, label);
  }

  void draw_rectangle(const char* kind, TimePoint from, TimePoint to, double y, double height,
                      const std::string& label) {
    out_ += fmt::format(R"(<rect class="{}" x="{:.4f}" y="{:.1f}" width="{:.4f}" height="{:.1f}"{})", kind,
                        seconds(from), y, std::max(seconds(to) - seconds(from), length_ / 4000), height,
                        label.empty() ? "/>" : "><title>" + escape_html(label) + "</title></rect>");
  }

  void draw_spans() {
    for (const Span& s : view_.state_spans) {
      const auto at = lanes_.find(fmt::format("node{}", s.node));
      const TimelineLane* lane = at == lanes_.end() ? nullptr : &at->second;
      if (s.kind == Span::Kind::alive && lane != nullptr)
        draw_rectangle("alive", s, lane->top, lane->height, "");
      if (s.kind == Span::Kind::fault) {
        draw_rectangle("band all", s, top_, bottom_ - top_, "");
        if (lane != nullptr) draw_rectangle("band", s, lane->top, lane->height, s.label);
        if (lane == nullptr || s.event_source == event_source::kDisk) {
          const TimelineLane& own = lanes_[s.event_source == event_source::kDisk ? "disk" : "network"];
          draw_rectangle("band", s, own.top, own.height, s.label);
        }
      }
    }
    size_t pairs = 1;
    for (const auto& [name, lane] : lanes_) pairs += lane.peers.size();
    const size_t max_per_pair = std::max(kMinStateBarsPerNodePair, kMaxPeerStateBarsDrawn / pairs);
    std::map<std::pair<int, int>, size_t> drawn;
    for (const Span& s : view_.state_spans) {
      const auto at = lanes_.find(fmt::format("node{}", s.node));
      if (at == lanes_.end()) continue;
      const TimelineLane& lane = at->second;
      const bool has_row = std::find(lane.peers.begin(), lane.peers.end(), s.peer) != lane.peers.end();
      const bool is_peer_span = s.kind == Span::Kind::member || s.kind == Span::Kind::connected;
      if (is_peer_span && has_row && ++drawn[{s.node, s.peer}] > max_per_pair) continue;
      if (s.kind == Span::Kind::member && has_row)
        draw_rectangle("member", s, lane.peer(s.peer), 2, fmt::format("sees node{} up", s.peer));
      if (s.kind == Span::Kind::connected && has_row)
        draw_rectangle("connected", s, lane.peer(s.peer) + 2, 2, fmt::format("connected to node{}", s.peer));
      if (s.kind == Span::Kind::recovery) draw_rectangle("recovery", s, lane.marks() - 6, 12, s.label);
    }
  }

  void draw_death_windows() {
    for (const DeathWindow& window : view_.death_windows)
      for (const int node : window.nodes)
        if (const auto lane = lanes_.find(fmt::format("node{}", node)); lane != lanes_.end())
          draw_rectangle("expected", window.since + window.earliest, window.since + window.latest,
                         lane->second.top + 1, kEventRowHeightPx - 2, "death expected: " + window.cause);
  }

  void draw_commands() {
    for (const CommandBar& bar : view_.commands)
      if (const auto lane = lanes_.find(fmt::format("node{}", bar.node)); lane != lanes_.end())
        draw_rectangle("command", bar.from, bar.to, lane->second.top + 1, kCommandBarHeightPx, bar.label);
  }

  void draw_heartbeats() {
    for (const auto& [node, times] : view_.heartbeats) {
      const auto lane = lanes_.find(fmt::format("node{}", node));
      if (lane == lanes_.end() || times.empty()) continue;
      out_ += fmt::format(R"(<path class="beats" data-y="{:.1f}" d=")", lane->second.beats());
      for (const TimePoint t : times)
        out_ +=
            fmt::format("M{:.3f} {:.0f}v{:.0f}", seconds(t), lane->second.beats(), kHeartbeatRowHeightPx - 2);
      out_ += R"("/>)";
    }
  }

  /// Draws each key event as a label above the lanes, with a line down to its lane.
  void draw_key_events() {
    // A label points towards the middle, so the outermost events get the highest rows. No line then crosses a
    // label on its own side.
    std::vector<KeyEvent> rows = view_.key_events;
    std::ranges::stable_sort(rows, std::greater(),
                             [&](const KeyEvent& key) { return std::abs(position(key.at) - 0.45); });
    double y = kKeyRowHeightPx / 2;
    for (const KeyEvent& key : rows) {
      const auto lane = lanes_.find(key.lane);
      out_ += fmt::format(
          R"(<svg class="key {}" data-t="{:.4f}" x="{:.2f}%" y="{:.0f}"><path d="M0 -6V{:.0f}"/>{}</svg>)",
          css_class_of(key.symbol), seconds(key.at), 100 * position(key.at), y,
          (lane == lanes_.end() ? bottom_ : lane->second.marks()) - y,
          key_label_svg(position(key.at), view_.origin.text(key.at) + " " + key.text));
      y += kKeyRowHeightPx;
    }
  }

  void draw_marks() {
    std::map<std::string, LaneLabels> lane_labels;
    for (const Event& e : view_.shown_events) lane_labels[timeline_lane_of(e)].add_mark(position(e.at));
    // Place the text labels of problems and injected faults first. Other events get a label only if space is
    // left.
    std::map<const Event*, std::string> labels;
    std::set<std::string> used_texts;
    for (const bool important : {true, false})
      for (const Event& e : view_.shown_events) {
        const TimelineSymbol mark = timeline_symbol_of(e);
        if ((mark == TimelineSymbol::bad || mark == TimelineSymbol::fault) != important) continue;
        // A periodic message, such as that of a silent peer, is labelled once in each lane.
        const std::string lane = timeline_lane_of(e), text = label_of(e);
        if (mark == TimelineSymbol::info && used_texts.contains(lane + text)) continue;
        labels[&e] = lane_labels[lane].place(position(e.at), text);
        if (!labels[&e].empty()) used_texts.insert(lane + text);
      }
    for (const Event& e : view_.shown_events) {
      const auto lane = lanes_.find(timeline_lane_of(e));
      if (lane == lanes_.end()) continue;
      const std::string error =
          e.fields.contains("error_ns")
              ? fmt::format(R"( data-e="{:.2f}")",
                            static_cast<double>(e.fields["error_ns"].get<int64_t>()) / 1e6)
              : "";
      out_ += fmt::format(
          R"(<svg class="m {0}" data-t="{1:.4f}"{2} x="{3:.2f}%" y="{4:.0f}"><title>{5}</title><use href="#m-{0}"/>{6}</svg>)",
          css_class_of(timeline_symbol_of(e)), seconds(e.at), error, 100 * position(e.at),
          lane->second.marks(), escape_html(label_of(e)), labels[&e]);
    }
  }

  const TimelineData& view_;
  const double from_;    ///< the start of the case, in seconds from the origin
  const double length_;  ///< the duration of the case in seconds
  const double top_;     ///< the lanes are between `top_` and `bottom_`
  double bottom_;
  std::map<std::string, TimelineLane> lanes_;
  std::vector<TimelinePhaseRow> phase_rows_;
  std::string out_;
};

}  // namespace

std::string timeline_svg_symbol_defs() {
  // The marks differ in shape as well as in colour, for colour-blind readers.
  return R"(<svg class="symbols" width="0" height="0" aria-hidden="true"><defs>)"
         R"(<path id="m-fault" d="M0 -6l6 6l-6 6l-6 -6z"/><rect id="m-bad" x="-5" y="-5" width="10" height="10"/>)"
         R"(<circle id="m-good" r="5"/><circle id="m-info" r="3.5"/><rect id="m-step" x="-1.5" y="-7" width="3" height="14"/>)"
         "</defs></svg>\n";
}

std::vector<Event> timeline_events(const CaseResult& result, const std::vector<Event>& events, size_t limit) {
  std::vector<Event> out;
  for (const Event& e : events)
    if (e.lab == result.lab && e.at >= result.started && e.at <= result.ended &&
        timeline_symbol_of(e) != TimelineSymbol::hidden)
      out.push_back(e);
  for (const TimelineSymbol dispensable :
       {TimelineSymbol::info, TimelineSymbol::good, TimelineSymbol::step}) {
    size_t surplus = out.size() > limit ? out.size() - limit : 0;
    std::erase_if(out, [&](const Event& e) {
      return surplus > 0 && timeline_symbol_of(e) == dispensable && surplus-- > 0;
    });
  }
  if (out.size() > limit) out.resize(limit);
  std::stable_sort(out.begin(), out.end(), [](const Event& a, const Event& b) { return a.at < b.at; });
  return out;
}

std::vector<CommandBar> command_bars(const std::vector<Event>& events, size_t limit) {
  std::vector<CommandBar> out;
  for (const Event& e : events) {
    if (e.is(event_type::kCaseBodyStarted)) out.clear();
    if (!e.is(event_type::kSshCommand) || !e.fields.contains("ms")) continue;
    const Duration took = e.fields.value("ms", int64_t{0}) * 1ms;
    const nlohmann::json status = e.fields.value("status", nlohmann::json(0));
    out.push_back(
        {e.node, e.at - took, e.at,
         fmt::format("{} ({}, {})", to_truncated_line(e.fields.value("command", ""), 80), human(took),
                     status.is_string() ? status.get<std::string>() : "exit " + status.dump())});
  }
  std::ranges::stable_sort(out, std::greater(), [](const CommandBar& bar) { return bar.to - bar.from; });
  if (out.size() > limit) out.resize(limit);
  return out;
}

std::string timeline_svg(const CaseResult& result, const TimelineData& view) {
  return view.shown_events.empty() ? "" : TimelineRenderer(result, view).draw();
}

}  // namespace o2lab
