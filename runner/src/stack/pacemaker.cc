// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/pacemaker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <pugixml.hpp>
#include <sstream>

#include "base/error.h"
#include "base/text/strings.h"
#include "cluster/node_name.h"

namespace o2lab {

namespace {

constexpr Duration kCrmCommandTimeout = Corosync::kCommandTimeout;
/// The interval between two crm_mon queries. Polling more often would slow down the nodes.
constexpr Duration kCrmPollInterval = 3s;

void add_resource_to_view(const pugi::xml_node& resource, PacemakerView& view) {
  if (std::string_view(resource.attribute("role").value()) != "Started") return;
  for (const pugi::xml_node& node : resource.children("node"))
    view.started[resource.attribute("id").value()].insert(node_number(node.attribute("name").value()));
}

}  // namespace

PacemakerView parse_crm_mon(const std::string& xml) {
  pugi::xml_document document;
  const pugi::xml_parse_result parsed = document.load_string(xml.c_str());
  const pugi::xml_node root = document.child("pacemaker-result");
  if (!parsed || !root)
    fail(ErrorKind::infra, "the output of crm_mon is not the expected XML: {}", xml.substr(0, 300));
  PacemakerView view;
  const pugi::xml_node dc = root.child("summary").child("current_dc");
  view.dc = dc.attribute("name").value();
  view.quorate = dc.attribute("with_quorum").as_bool();
  for (const pugi::xml_node& node : root.child("nodes").children("node"))
    view.nodes[node_number(node.attribute("name").value())] = {
        node.attribute("online").as_bool(), node.attribute("standby").as_bool(),
        node.attribute("unclean").as_bool(), node.attribute("pending").as_bool()};
  for (const pugi::xpath_node& found : root.select_nodes("resources//resource"))
    add_resource_to_view(found.node(), view);
  for (const pugi::xml_node& failure : root.child("failures").children("failure"))
    view.failures.push_back(
        fmt::format("{} {}: {} {}", failure.attribute("node").value(), failure.attribute("op_key").value(),
                    failure.attribute("exitstatus").value(), failure.attribute("exitreason").value()));
  return view;
}

Pacemaker::Pacemaker(Cluster& cluster, WaitHub& hub, std::string fencing)
    : cluster_(cluster), hub_(hub), corosync_(cluster, hub), fencing_resource_xml_(std::move(fencing)) {}

Pacemaker Pacemaker::running_on(Cluster& cluster, WaitHub& hub) {
  Pacemaker pacemaker(cluster, hub, "");
  pacemaker.mark_as_started();
  return pacemaker;
}

void Pacemaker::bring_up() {
  run_and_save_logs_on_error([&] { start(cluster_.nodes()); });
  wait_all_online();
}

void Pacemaker::wait_all_online() {
  run_and_save_logs_on_error([&] { wait_online(numbers_of(cluster_.nodes()), kAllOnlineTimeout); });
}

void Pacemaker::run_and_save_logs_on_error(const std::function<void()>& work) {
  try {
    work();
  } catch (const Error&) {
    try {
      keep_logs();
    } catch (const Error&) {
      // Ignore a failure to copy the logs, so that the original error is reported.
    }
    throw;
  }
}

void Pacemaker::start(const std::vector<Node*>& nodes) {
  const std::string script = stack_config::pacemaker_files(fencing_resource_xml_);
  on_each(nodes, [&](Node& node) { node.sh(script, kCrmCommandTimeout); });
  // Corosync must have all members first: Pacemaker fences nodes that it does not see at its start.
  corosync_.start(nodes);
  on_each(nodes, [](Node& node) { node.sh(stack_config::kStartPacemaker); });
}

void Pacemaker::stop(Node& node) {
  node.sh("pid=$(pidof pacemakerd) && kill $pid");
  wait_ended(hub_, node, "pacemakerd", 300s);
  corosync_.stop(node);
}

void Pacemaker::add_resource(const std::string& xml) {
  any_started_node().sh(stack_config::add_resource(xml), kCrmCommandTimeout);
}

void Pacemaker::mount_everywhere() {
  add_resource(stack_config::membership_clone(cluster_.topology(), kVolumeResource));
  wait_started_everywhere(kVolumeResource);
}

void Pacemaker::wait_started_everywhere(const std::string& resource) {
  wait_started(resource, numbers_of(cluster_.nodes()), kAllOnlineTimeout);
  any_started_node().sh("crm_resource --wait", kAllOnlineTimeout);
}

void Pacemaker::set_property(const std::string& name, const std::string& value) {
  any_started_node().sh(fmt::format("crm_attribute --name {} --update {}", name, value), kCrmCommandTimeout);
}

void Pacemaker::standby(Node& node, bool on) {
  any_started_node().sh(fmt::format("crm_attribute --node {} --name standby --lifetime reboot --update {}",
                                    node.name(), on ? "on" : "off"),
                        kCrmCommandTimeout);
}

void Pacemaker::cleanup_resource(Node& node, const std::string& resource) {
  any_started_node().sh(fmt::format("crm_resource --cleanup --resource {} --node {}", resource, node.name()),
                        kCrmCommandTimeout);
}

PacemakerView Pacemaker::view() {
  return parse_crm_mon(any_started_node().sh("crm_mon -1 --output-as=xml", kCrmCommandTimeout));
}

void Pacemaker::wait_view(const std::string& what, Duration limit,
                          const std::function<PredicateResult(const PacemakerView&)>& seen) {
  hub_.wait(
      what, Deadline::in(limit),
      [&] {
        // crm_mon prints no node list until Pacemaker is up.
        const CommandResult answer = any_started_node().run("crm_mon -1 --output-as=xml", kCrmCommandTimeout);
        if (!contains(answer.out, "<nodes>")) return PredicateResult{false, "Pacemaker does not answer"};
        const PacemakerView view = parse_crm_mon(answer.out);
        PredicateResult now = seen(view);
        if (!view.failures.empty()) now.last += fmt::format("; failed: {}", fmt::join(view.failures, "; "));
        return now;
      },
      kCrmPollInterval, WaitHub::Ask::polled);
}

void Pacemaker::wait_online(const NodeSet& expected, Duration limit) {
  wait_view(fmt::format("Pacemaker on nodes {}", text_of(expected)), limit, [&](const PacemakerView& view) {
    NodeSet online;
    bool settled = !view.dc.empty() && view.quorate;
    for (const auto& [number, node] : view.nodes) {
      if (node.online && !node.pending) online.insert(number);
      settled = settled && !node.pending && !node.unclean;
    }
    return PredicateResult{settled && online == expected,
                           fmt::format("DC {}, online {}{}", view.dc.empty() ? "none" : view.dc,
                                       text_of(online), settled ? "" : ", not settled")};
  });
  for (const int number : expected) ensure_fencer_has_devices(cluster_.node(number));
}

void Pacemaker::ensure_fencer_has_devices(Node& node) {
  int starts_at_last_kill = 0;  // avoids killing the same fencer twice
  hub_.wait(
      fmt::format("the fencer of {} to know the devices", node.name()), Deadline::in(kCrmCommandTimeout),
      [&] {
        const std::string log_state = node.sh(
            "awk '/setup_cib.*Could not connect to the CIB manager/ { lost = 1 } /fencer successfully started/ { state = lost ? \"alone\" : \"connected\"; lost = 0; ++starts } END { print state, starts + 0 }' /var/log/pacemaker/pacemaker.log",
            kCrmCommandTimeout);
        std::istringstream in(log_state);
        std::string state;
        int starts = 0;
        in >> state >> starts;
        if (state == "alone" && starts != starts_at_last_kill) {
          node.sh("kill -9 $(pidof pacemaker-fenced)", kCrmCommandTimeout);
          starts_at_last_kill = starts;
        }
        return PredicateResult{state == "connected", log_state};
      },
      kCrmPollInterval, WaitHub::Ask::polled);
}

void Pacemaker::wait_started(const std::string& resource, const NodeSet& expected, Duration limit) {
  wait_view(fmt::format("{} on nodes {}", resource, text_of(expected)), limit,
            [&](const PacemakerView& view) {
              const auto found = view.started.find(resource);
              const NodeSet now = found == view.started.end() ? NodeSet{} : found->second;
              return PredicateResult{now == expected, fmt::format("it is started on {}", text_of(now))};
            });
}

void Pacemaker::keep_logs() {
  corosync_.keep_logs({"/var/log/pacemaker/pacemaker.log", "/var/log/corosync/corosync.log"});
}

}  // namespace o2lab
