// SPDX-License-Identifier: GPL-2.0-or-later
// The part of Node that serves the trace port: trace events, syslog lines, line probes and commands to init.
#include <fstream>

#include "base/error.h"
#include "cluster/line_probe_files.h"
#include "cluster/node.h"
#include "console/renumbering.h"
#include "console/syslog_line.h"
#include "console/trace_line.h"

namespace o2lab {

namespace {

void append_to_line_probe_log(const NodePlan& plan, const std::string& text) {
  std::ofstream(fs::path(plan.console_log).replace_extension(kLineProbeLogExtension), std::ios::app) << text;
}

}  // namespace

void Node::set_line_probes() {
  if (const std::string probes = read_file_or_empty(kernel().dir / kLineProbeScript); !probes.empty())
    append_to_line_probe_log(plan_, sh(probes, 10min));
}

void Node::handle_trace_line(const StampedLine& line) {
  if (auto parsed = parse_trace_line(line.text)) {
    if (const std::optional<SyslogLine> logged = parse_syslog_line(line.text))
      return services_.events->add(
          line.at, number(), event_type::kSyslogLine,
          {{"program", logged->program}, {"text", logged->text}, {"guest_s", parsed->guest_seconds}});
    if ((clock_pinger_ && clock_pinger_->consume_clock_reply(*parsed, line.at)) || take_init_reply(*parsed))
      return;
    if (constexpr std::string_view probe = "o2line_"; parsed->event.starts_with(probe))
      return append_to_line_probe_log(plan_, fmt::format("hit {}\n", parsed->event.substr(probe.size())));
    renumber_trace_line(*parsed, plan_.numbers);
    nlohmann::json fields = parsed->fields;
    fields["guest_s"] = parsed->guest_seconds;
    services_.events->add(Event{line.at, number(), event_source::kTrace, parsed->event, std::move(fields)});
  } else {
    services_.events->add(line.at, number(), event_type::kTraceLine, {{"text", line.text}});
  }
  services_.hub->notify();
}

bool Node::take_init_reply(const TraceLine& line) {
  if (line.event != event_type::kTraceMarker.kind || !line.fields.contains("order")) return false;
  const std::lock_guard lock(mutex_);
  if (line.fields.at("order") == std::to_string(init_command_count_)) init_reply_ = line.fields;
  return true;
}

void Node::run_init_command(const std::string& what) {
  int number = 0;
  {
    const std::lock_guard lock(mutex_);
    number = ++init_command_count_;
    init_reply_.clear();
  }
  if (!trace_->send(fmt::format("order={} {}\n", number, what)) && running())
    fail(ErrorKind::infra, "{}: cannot send {} to init: the trace port is closed", name(), what);
  // Wait on a separate WaitHub. The lab's hub aborts every wait once the case has failed, but init commands
  // also undo the faults of a failed case.
  WaitHub().wait(
      fmt::format("{} to carry out {}", name(), what), Deadline::in_host_time(30s),
      [&] {
        const std::lock_guard lock(mutex_);
        if (init_reply_.contains("failed"))
          fail(ErrorKind::check, "{}: cannot carry out {}: {}", name(), what,
               std::generic_category().message(std::stoi(init_reply_["failed"])));
        return PredicateResult{!running_ || !init_reply_.empty(), "init has not answered"};
      },
      5ms);
}

void Node::stop_clock_sampling() {
  services_.readers->remove_periodic_job(this);
  const GuestClock clock = clock_pinger_->clock();
  if (!clock.stretches().empty())
    services_.events->add(number(), event_type::kGuestClock,
                          {{"incarnation", incarnation()}, {"clock", clock}});
}

}  // namespace o2lab
