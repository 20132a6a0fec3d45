// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/host_power.h"

#include <fmt/format.h>

#include <sstream>

#include "base/error.h"
#include "base/text/valid_text.h"
#include "base/time/lab_clock.h"
#include "cluster/node_name.h"

namespace o2lab {

const char* name_of(HostPower::Supply supply) {
  switch (supply) {
    case HostPower::Supply::works:
      return "works";
    case HostPower::Supply::refuses:
      return "refuses";
    case HostPower::Supply::only_cuts:
      return "only_cuts";
    case HostPower::Supply::holds:
      return "holds";
  }
  return "works";
}

fs::path HostPower::socket(const fs::path& dir, int node) {
  return dir / fmt::format("node{}.power", node);
}

HostPower::HostPower(ReaderLoop& loop, EventLog& events, const fs::path& dir, int nodes, PowerActions actions)
    : events_(events), actions_(std::move(actions)) {
  for (int node = 1; node <= nodes; ++node) {
    LineSource::Options port;
    port.socket = socket(dir, node);
    // Ignore an incomplete last line, which means that the node died while writing it.
    port.on_line = [this, node](const StampedLine& line) {
      if (!line.partial) handle_line(node, line.text);
    };
    node_ports_.push_back(std::make_unique<LineSource>(loop, std::move(port)));
  }
  request_thread_ = std::thread([this] { process_request_queue(); });
}

HostPower::~HostPower() {
  {
    const std::lock_guard lock(mutex_);
    stop_requested_ = true;
  }
  queue_or_supply_changed_.notify_all();
  request_thread_.join();
  node_ports_.clear();
}

void HostPower::set(Supply supply) {
  events_.add(0, event_type::kPowerSwitchAvailability, {{"supply", name_of(supply)}});
  {
    const std::lock_guard lock(mutex_);
    supply_ = supply;
  }
  queue_or_supply_changed_.notify_all();
}

void HostPower::handle_line(int sender, const std::string& line) {
  std::istringstream words(line);
  Request request;
  std::string target;
  request.sender = sender;
  if (!(words >> request.id >> request.action >> target)) return;
  request.target = node_number(target);
  if (request.action == "list") {
    std::string names;
    for (size_t node = 1; node <= node_ports_.size(); ++node)
      names += fmt::format("{}node{}", node > 1 ? " " : "", node);
    return reply(request, names);
  }
  if (request.target < 1 || request.target > static_cast<int>(node_ports_.size()))
    return reply(request, "failed: no such node: " + target);
  if (request.action == "status") return reply(request, actions_.is_on(request.target) ? "on" : "off");
  if (request.action != "off" && request.action != "on" && request.action != "reboot")
    return reply(request, "failed: no such action: " + request.action);
  events_.add(request.target, event_type::kPowerRequested,
              {{"by", request.sender}, {"action", request.action}, {"id", request.id}});
  {
    const std::lock_guard lock(mutex_);
    queue_.push_back(std::move(request));
  }
  queue_or_supply_changed_.notify_all();
}

void HostPower::process_request_queue() {
  for (;;) {
    Request request;
    Supply supply;
    {
      std::unique_lock lock(mutex_);
      queue_or_supply_changed_.wait(
          lock, [this] { return stop_requested_ || (!queue_.empty() && supply_ != Supply::holds); });
      if (stop_requested_) return;
      request = std::move(queue_.front());
      queue_.pop_front();
      supply = supply_;
    }
    const std::string text = execute(request, supply);
    // Record the event before replying, so that it precedes the sender's next action in the timeline.
    events_.add(request.target, event_type::kPowerRequestCompleted,
                {{"by", request.sender}, {"action", request.action}, {"id", request.id}, {"answer", text}});
    reply(request, text);
  }
}

std::string HostPower::execute(const Request& request, Supply supply) {
  if (supply == Supply::refuses) return "failed: the switch refuses";
  bool off_for_reboot = false;
  try {
    if (request.action != "on") {
      // The nodes wait for the reply. The clock would skip seconds while libvirt removes the domain.
      const BusyScope busy;
      actions_.off(request.target);
    }
    off_for_reboot = request.action == "reboot";
    if (request.action == "off" || actions_.is_on(request.target)) return "ok";
    if (supply == Supply::only_cuts) fail(ErrorKind::infra, "the switch gives no power");
    actions_.on(request.target);
    return "ok";
  } catch (const Error& error) {
    // A reboot that failed only to power on has still fenced the node.
    return (off_for_reboot ? "off: " : "failed: ") + to_truncated_line(error.what());
  }
}

void HostPower::reply(const Request& request, const std::string& text) {
  // Ignore a failure to send the reply, because the node that made the request may have died.
  node_ports_[static_cast<size_t>(request.sender - 1)]->send(fmt::format("{} {}\n", request.id, text));
}

}  // namespace o2lab
