// SPDX-License-Identifier: GPL-2.0-or-later
#include "crm.h"

#include <algorithm>

#include "manager.h"

namespace o2member {

namespace {

// Returns a reason that ends by itself when the cluster has formed, or an empty string.
std::string node_offline_reason(const Xml& status, const std::string& node) {
  if (status.get("summary/current_dc/@present") != "true")
    return "Pacemaker has not elected a designated controller (DC)";
  if (status.get("summary/current_dc/@with_quorum") != "true") return "there is no quorum";
  // While a node joins, Pacemaker reports it as online and in standby.
  for (const Xml& member : status.all("nodes/node"))
    if (member.get("@name") == node)
      return member.get("@online") == "true" && member.get("@pending") != "true"
                 ? ""
                 : "Pacemaker does not report " + node + " as online";
  return "Pacemaker does not know " + node;
}

std::string node_unavailable_reason(const Xml& status, const std::string& node) {
  if (std::string reason = node_offline_reason(status, node); !reason.empty()) return reason;
  if (status.get("summary/cluster_options/@maintenance-mode") == "true")
    return "Pacemaker is in maintenance mode";
  for (const Xml& member : status.all("nodes/node")) {
    if (member.get("@name") != node) continue;
    if (member.get("@standby") == "true") return node + " is in standby";
    if (member.get("@maintenance") == "true") return node + " is in maintenance";
  }
  return {};
}

Xml parse_xml(const std::string& text) {
  Xml xml(text);
  if (!xml) fail("Pacemaker's output is not valid XML: " + text.substr(0, 200));
  return xml;
}

std::string ban_constraint_xml(const ManagedVolume& volume, const std::string& operation,
                               const std::string& expressions) {
  const std::string id = volume.constraint_id();
  return "<rsc_location id=\"" + id + "\" rsc=\"" + volume.id + "\"><rule id=\"" + id +
         "-rule\" score=\"-INFINITY\" boolean-op=\"" + operation + "\">" + expressions +
         "</rule></rsc_location>";
}

std::string rule_expression_xml(const ManagedVolume& volume, const std::string& operation,
                                const std::string& value_attribute) {
  return "<expression id=\"" + volume.constraint_id() + "-" + operation + "\" attribute=\"" +
         volume.mount_request_attribute() + "\" operation=\"" + operation + "\"" + value_attribute + "/>";
}

}  // namespace

std::string ManagedVolume::opt_in_constraint_xml() const {
  return ban_constraint_xml(
      *this, "or",
      rule_expression_xml(*this, "not_defined", "") + rule_expression_xml(*this, "ne", " value=\"mounted\""));
}

std::string ManagedVolume::opt_out_constraint_xml() const {
  return ban_constraint_xml(*this, "and", rule_expression_xml(*this, "eq", " value=\"unmounted\""));
}

std::vector<ManagedVolume> managed_volumes(const Xml& cib) {
  Names ids;
  for (const Xml& element : cib.all("configuration/constraints/* | configuration/resources//meta_attributes"))
    ids.insert(element.get("@id"));
  std::vector<ManagedVolume> volumes;
  for (
      const Xml& primitive : cib.all(
          "configuration/resources//primitive[@provider='o2lab'][@type='o2member'][not(ancestor::bundle)]")) {
    ManagedVolume& volume = volumes.emplace_back(ManagedVolume{
        .id = primitive.get("ancestor-or-self::*[parent::resources]/@id"),
        .primitive = primitive.get("@id"),
        .device = primitive.get("instance_attributes/nvpair[@name='device']/@value"),
        .directory =
            strip_trailing_slash(primitive.get("instance_attributes/nvpair[@name='directory']/@value")),
        .options = primitive.get("instance_attributes/nvpair[@name='options']/@value"),
        .cloned = !primitive.all("ancestor::clone").empty()});
    volume.has_location_constraint = ids.contains(volume.constraint_id());
    volume.held_stopped = ids.contains(volume.hold_stopped_attributes_id());
  }
  return volumes;
}

std::optional<std::string> Crm::local_pacemaker_name() {
  const CommandResult result = host_.run({"crm_node", "--name"});
  if (result.status == kCrmExitDisconnected || result.status == kExitCommandNotFound) return std::nullopt;
  if (result.status != 0) fail(result.error_text("crm_node"));
  return trimmed(result.output);
}

Crm::Startup Crm::query_startup() {
  Startup startup{.obstacle = "Pacemaker has not started"};
  try {
    if (const auto node = local_pacemaker_name()) {
      startup.answers = true;
      startup.obstacle =
          node_offline_reason(parse_xml(run({"crm_mon", "--one-shot", "--output-as=xml"})), *node);
      startup.is_complete = startup.obstacle.empty();
    }
  } catch (const Failure& failure) {
    startup.obstacle = failure.what();
  }
  return startup;
}

std::string Crm::run(const std::vector<std::string>& argv) {
  const CommandResult result = host_.run(argv);
  if (result.status != 0) fail(result.error_text(argv[0] + " " + argv[1]));
  return result.output;
}

Xml Crm::cib() {
  return parse_xml(cib_text());
}

bool Crm::create(const std::string& section, const std::string& xml) {
  const CommandResult result = host_.run({"cibadmin", "--create", "--scope", section, "--xml-text", xml});
  if (result.status != 0 && result.status != kCrmExitAlreadyExists)
    fail("Pacemaker rejected " + xml + ": " + trimmed(result.output));
  return result.status == 0;
}

std::string Crm::node_attribute(const std::string& node, const std::string& name) {
  for (const Xml& pair : cib().all("status/node_state/transient_attributes//nvpair"))
    if (pair.get("ancestor::node_state/@uname") == node && pair.get("@name") == name)
      return pair.get("@value");
  return {};
}

void Crm::set_node_attribute(const std::string& node, const std::string& name, const std::string& value) {
  std::vector<std::string> argv = {"crm_attribute",
                                   "--node",
                                   node,
                                   "--name",
                                   name,
                                   "--lifetime",
                                   "reboot",
                                   value.empty() ? "--delete" : "--update"};
  if (!value.empty()) argv.push_back(value);
  run(argv);
}

CrmStatus Crm::query_status(const std::string& primitive, const std::string& node, const CrmStatus& before) {
  const Xml status = parse_xml(run({"crm_mon", "--one-shot", "--output-as=xml"}));
  CrmStatus view{.unavailable_reason = node_unavailable_reason(status, node), .failures = {}};
  for (const Xml& failure : status.all("failures/failure")) {
    FailedAction action{.action_name = failure.get("@task"),
                        .reason = failure.get("@exitreason"),
                        .failure_id = failure.get("concat(@op_key, ' ', @call, ' ', @last-rc-change)")};
    if (action.reason.empty()) action.reason = failure.get("concat(@task, ': ', @exitstatus, ', ', @status)");
    if (failure.get("@node") == node && action.failure_id.starts_with(primitive + "_") &&
        std::ranges::count(before.failures, action.failure_id, &FailedAction::failure_id) == 0)
      view.failures.push_back(action);
  }
  return view;
}

// Runs crm_simulate on a copy of the CIB in which the resource is banned from the node.
Names Crm::dependent_resources(const std::string& id, const std::string& node) {
  const std::string cib = replaced(cib_text(), "<constraints/>", "<constraints></constraints>");
  const std::string ban = "<rsc_location id=\"" + id + "-question\" rsc=\"" + id + "\" node=\"" + node +
                          "\" score=\"-INFINITY\"/>";
  const std::string file = kRunDir + id + ".question";
  if (const int error = host_.write(file, replaced(cib, "</constraints>", ban + "</constraints>"));
      error != 0)
    fail("cannot write " + file + ": " + errno_text(error));
  const std::string output = run({"crm_simulate", "--xml-file", file, "--simulate", "--output-as=xml"});
  host_.remove_file(file);

  Names stopped;
  for (const Xml& action : parse_xml(output).all(".//rsc_action[@action != 'start']"))
    if (action.get("@source | @node[not(../@source)]") == node)
      stopped.insert(strip_clone_suffix(action.get("@resource")));
  for (const ManagedVolume& volume : managed_volumes(parse_xml(cib)))
    if (volume.id == id) stopped.erase(volume.primitive);
  return stopped;
}

}  // namespace o2member
