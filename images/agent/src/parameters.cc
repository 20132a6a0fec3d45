// SPDX-License-Identifier: GPL-2.0-or-later
#include "parameters.h"

#include <unistd.h>

namespace o2member {

namespace {

[[noreturn]] void fail_misconfigured(const std::string& text) {
  throw Failure(Ocf::configured, text);
}

bool is_true(const std::string& value) {
  return split_names("true yes on 1 y").contains(to_lower(value));
}

bool is_false(const std::string& value) {
  return split_names("false no off 0 n").contains(to_lower(value));
}

void check_path(const std::string& name, const std::string& path) {
  if (path.empty()) fail_misconfigured("parameter " + name + " is not set");
  if (path[0] != '/') fail_misconfigured("parameter " + name + " must be an absolute path, not " + path);
}

}  // namespace

Environment read_process_environment() {
  Environment environment;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text = *variable;
    const size_t equals = text.find('=');
    if (equals != std::string_view::npos)
      environment.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return environment;
}

std::string meta_attribute(const Environment& environment, const std::string& name,
                           const std::string& fallback) {
  return value_of(environment, "OCF_RESKEY_CRM_meta_" + name, fallback);
}

Milliseconds action_timeout(const Environment& environment, Milliseconds fallback) {
  const long timeout = parse_number(meta_attribute(environment, "timeout"), 24L * 3600 * 1000);
  return timeout > 0 ? Milliseconds(timeout) : fallback;
}

Parameters Parameters::from(const Environment& environment) {
  Parameters parameters;
  const auto read_text = [&](const char* name, std::string& value) {
    value = value_of(environment, std::string("OCF_RESKEY_") + name, value);
  };
  read_text("device", parameters.device);
  read_text("directory", parameters.directory);
  read_text("fstype", parameters.fstype);
  read_text("options", parameters.options);
  read_text("cluster", parameters.cluster);
  read_text("configfs", parameters.configfs);
  const auto read_number = [&](const char* name, int max, int& value) {
    const std::string text = value_of(environment, std::string("OCF_RESKEY_") + name);
    if (!text.empty()) value = static_cast<int>(parse_number(text, max));
  };
  read_number("link", kMaxCorosyncLinkNumber, parameters.link);
  read_number("port", kMaxPort, parameters.port);
  read_number("stall_timeout", 3600, parameters.stall_timeout_seconds);
  parameters.force_unmount = is_true(value_of(environment, "OCF_RESKEY_force_unmount"));
  for (std::string* path : {&parameters.directory, &parameters.configfs}) *path = strip_trailing_slash(*path);
  return parameters;
}

void Parameters::check_paths() const {
  check_path("device", device);
  check_path("directory", directory);
  check_path("configfs", configfs);
  if (directory == "/") fail_misconfigured("parameter directory must not be /");
}

void Parameters::check(const Environment& environment) const {
  check_paths();
  if (fstype != "ocfs2")
    fail_misconfigured(
        fstype +
        " is not supported: this agent mounts only ocfs2; for other file systems use ocf:heartbeat:Filesystem without a clone");
  if (cluster.find('/') != std::string::npos)
    fail_misconfigured("parameter cluster must be a name, not " + cluster);

  if (link < 0)
    fail_misconfigured("parameter link must be a number from 0 to " + std::to_string(kMaxCorosyncLinkNumber));
  if (port < 1) fail_misconfigured("parameter port must be a number from 1 to " + std::to_string(kMaxPort));
  if (stall_timeout_seconds < 0)
    fail_misconfigured("parameter stall_timeout must be a number of seconds from 0 to 3600");
  if (!force_unmount && !is_false(value_of(environment, "OCF_RESKEY_force_unmount", "false")))
    fail_misconfigured("parameter force_unmount must be true or false");

  // A resource that is not a clone needs no notifications, because its node is the only member.
  const long instances = parse_number(meta_attribute(environment, "clone_max", "1"), 1 << 20);
  if (instances > 1 && !is_true(meta_attribute(environment, "notify")))
    fail_misconfigured(
        "a clone of this resource needs the meta attribute notify=true: notifications are the only way for its instances to learn about each other");
  if (is_true(meta_attribute(environment, "globally_unique")))
    fail_misconfigured("a clone of this resource needs globally-unique=false");
  if (parse_number(meta_attribute(environment, "clone_node_max", "1"), 1 << 20) != 1)
    fail_misconfigured("a clone of this resource needs clone-node-max=1");
}

Notification Notification::from(const Environment& environment) {
  Notification notification;
  notification.type = meta_attribute(environment, "notify_type");
  notification.operation = meta_attribute(environment, "notify_operation");
  // Pacemaker passes no node lists to a resource that runs on one node at a time. That case differs from a
  // manual call by the meta attribute on_node, which only Pacemaker's controller sets.
  const bool is_single_instance =
      !is_true(meta_attribute(environment, "notify")) && !meta_attribute(environment, "on_node").empty();
  notification.is_manual_call =
      !is_single_instance && !environment.contains("OCF_RESKEY_CRM_meta_notify_active_uname");
  notification.active_nodes = split_names(meta_attribute(environment, "notify_active_uname"));
  notification.starting_nodes = split_names(meta_attribute(environment, "notify_start_uname"));
  notification.stopping_nodes = split_names(meta_attribute(environment, "notify_stop_uname"));
  return notification;
}

Names Notification::expected_members() const {
  Names names = set_minus(active_nodes, stopping_nodes);
  // A transition runs stops before starts, so a restarting node is not a member during the stop phase.
  if (operation != "stop") names.insert(starting_nodes.begin(), starting_nodes.end());
  return names;
}

}  // namespace o2member
