// SPDX-License-Identifier: GPL-2.0-or-later
#include "parameters.h"

#include <unistd.h>

namespace o2member {

namespace {

[[noreturn]] void misconfigured(const std::string& text) {
  throw Failure(Ocf::configured, text);
}

bool is_true(const std::string& value) {
  return names_of("true yes on 1 y").contains(lowered(value));
}

bool is_false(const std::string& value) {
  return names_of("false no off 0 n").contains(lowered(value));
}

void check_path(const std::string& name, const std::string& path) {
  if (path.empty()) misconfigured("parameter " + name + " is not set");
  if (path[0] != '/') misconfigured("parameter " + name + " must be an absolute path, not " + path);
}

}  // namespace

Environment environment_of_process() {
  Environment environment;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text = *variable;
    const size_t equals = text.find('=');
    if (equals != std::string_view::npos)
      environment.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return environment;
}

std::string meta_of(const Environment& environment, const std::string& name, const std::string& otherwise) {
  return value_of(environment, "OCF_RESKEY_CRM_meta_" + name, otherwise);
}

Milliseconds action_timeout(const Environment& environment, Milliseconds otherwise) {
  const long limit = number_of(meta_of(environment, "timeout"), 24L * 3600 * 1000);
  return limit > 0 ? Milliseconds(limit) : otherwise;
}

Parameters Parameters::from(const Environment& environment) {
  Parameters parameters;
  const auto take = [&](const char* name, std::string& value) {
    value = value_of(environment, std::string("OCF_RESKEY_") + name, value);
  };
  take("device", parameters.device);
  take("directory", parameters.directory);
  take("fstype", parameters.fstype);
  take("options", parameters.options);
  take("cluster", parameters.cluster);
  take("configfs", parameters.configfs);
  const auto take_number = [&](const char* name, int limit, int& value) {
    const std::string text = value_of(environment, std::string("OCF_RESKEY_") + name);
    if (!text.empty()) value = static_cast<int>(number_of(text, limit));
  };
  take_number("link", kLastLink, parameters.link);
  take_number("port", kLastPort, parameters.port);
  take_number("stall_timeout", 3600, parameters.stall_timeout);
  parameters.force_unmount = is_true(value_of(environment, "OCF_RESKEY_force_unmount"));
  for (std::string* path : {&parameters.directory, &parameters.configfs}) *path = without_slash(*path);
  return parameters;
}

void Parameters::check_paths() const {
  check_path("device", device);
  check_path("directory", directory);
  check_path("configfs", configfs);
  if (directory == "/") misconfigured("parameter directory must not be /");
}

void Parameters::check(const Environment& environment) const {
  check_paths();
  if (fstype != "ocfs2")
    misconfigured(
        fstype +
        " is not a file system that several nodes may mount by this agent, only ocfs2 is; use ocf:heartbeat:Filesystem, without a clone, for others");
  if (cluster.find('/') != std::string::npos) misconfigured("parameter cluster is a name, not " + cluster);

  if (link < 0) misconfigured("parameter link is a number from 0 to " + std::to_string(kLastLink));
  if (port < 1) misconfigured("parameter port is a number from 1 to " + std::to_string(kLastPort));
  if (stall_timeout < 0) misconfigured("parameter stall_timeout is a number of seconds from 0 to 3600");
  if (!force_unmount && !is_false(value_of(environment, "OCF_RESKEY_force_unmount", "false")))
    misconfigured("parameter force_unmount is true or false");

  // Not a clone: the one node that has it mounted is its only member.
  const long instances = number_of(meta_of(environment, "clone_max", "1"), 1 << 20);
  if (instances > 1 && !is_true(meta_of(environment, "notify")))
    misconfigured(
        "a clone of this resource needs the meta attribute notify=true: its instances hear of each other by no other way");
  if (is_true(meta_of(environment, "globally_unique")))
    misconfigured("a clone of this resource needs globally-unique=false");
  if (number_of(meta_of(environment, "clone_node_max", "1"), 1 << 20) != 1)
    misconfigured("a clone of this resource needs clone-node-max=1");
}

Notification Notification::from(const Environment& environment) {
  Notification notification;
  notification.type = meta_of(environment, "notify_type");
  notification.operation = meta_of(environment, "notify_operation");
  // A resource for one node at a time gets no lists; only Pacemaker's controller sets on_node.
  const bool alone = !is_true(meta_of(environment, "notify")) && !meta_of(environment, "on_node").empty();
  notification.by_hand = !alone && !environment.contains("OCF_RESKEY_CRM_meta_notify_active_uname");
  notification.active = names_of(meta_of(environment, "notify_active_uname"));
  notification.start = names_of(meta_of(environment, "notify_start_uname"));
  notification.stop = names_of(meta_of(environment, "notify_stop_uname"));
  return notification;
}

Names Notification::members() const {
  Names names = minus(active, stop);
  // Stops come before starts in a transition: what stops and starts again is not there in between.
  if (operation != "stop") names.insert(start.begin(), start.end());
  return names;
}

}  // namespace o2member
