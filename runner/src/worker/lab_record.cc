// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/lab_record.h"

#include <unistd.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/process/supervisor.h"
#include "base/text/valid_text.h"
#include "ssh/keys.h"

namespace o2lab {

namespace {

fs::path lab_records_dir() {
  fs::path dir = lab_discovery_file("").parent_path();
  std::error_code error;
  fs::create_directories(dir, error);
  if (error) fail(ErrorKind::environment, "{}: cannot be created: {}", dir.native(), error.message());
  return dir;
}

nlohmann::json lab_record_to_json(const LabRecord& record) {
  nlohmann::json nodes = nlohmann::json::array();
  for (const auto& node : record.nodes)
    nodes.push_back({{"number", node.number}, {"ssh_port", node.ssh_port}});
  return {{"id", record.id},
          {"pid", record.pid},
          {"start_time", record.start_time},
          {"supervisor", record.supervisor},
          {"supervisor_start_time", record.supervisor_start_time},
          {"started", record.started_wall_time},
          {"what", record.activity},
          {"kernel", record.kernel},
          {"cluster", record.cluster_description},
          {"by_hand", record.manual},
          {"kept", record.kept_after_failure},
          {"repository", record.repository.native()},
          {"events", record.timeline_file.native()},
          {"run_dir", record.run_dir.native()},
          {"log_dir", record.log_dir.native()},
          {"user_key", record.ssh_user_key_file.native()},
          {"host_public", record.ssh_host_public_key},
          {"nodes", nodes}};
}

LabRecord lab_record_from_json(const nlohmann::json& in) {
  LabRecord record;
  in.at("id").get_to(record.id);
  in.at("pid").get_to(record.pid);
  in.at("start_time").get_to(record.start_time);
  in.at("supervisor").get_to(record.supervisor);
  in.at("supervisor_start_time").get_to(record.supervisor_start_time);
  in.at("started").get_to(record.started_wall_time);
  in.at("what").get_to(record.activity);
  in.at("by_hand").get_to(record.manual);
  record.kernel = in.value("kernel", "");
  record.cluster_description = in.value("cluster", "");
  record.kept_after_failure = in.value("kept", false);
  record.repository = in.value("repository", "");
  record.timeline_file = in.value("events", "");
  record.run_dir = in.at("run_dir").get<std::string>();
  record.log_dir = in.value("log_dir", "");
  record.ssh_user_key_file = in.at("user_key").get<std::string>();
  in.at("host_public").get_to(record.ssh_host_public_key);
  for (const auto& node : in.at("nodes"))
    record.nodes.push_back({node.at("number").get<int>(), node.at("ssh_port").get<uint16_t>()});
  return record;
}

}  // namespace

std::string describe_lab_setup(const LabRecord& lab) {
  return lab.kernel.empty() ? ""
                            : fmt::format("  kernel {}\n  {}\n", to_truncated_line(lab.kernel, 1000),
                                          lab.cluster_description);
}

PublishedLab::PublishedLab(LabRecord record) : record_file_(lab_discovery_file(record.id)) {
  lab_records_dir();  // creates the directory
  remove_published_at_exit(record_file_);
  record.supervisor = supervisor_pid();
  record.supervisor_start_time = process_start_ticks(record.supervisor);
  write_file(record_file_, json_text(lab_record_to_json(record), 2) + "\n", 0600);
}

PublishedLab::~PublishedLab() {
  std::error_code ignored;
  fs::remove(record_file_, ignored);
}

std::vector<LabRecord> running_labs() {
  std::vector<LabRecord> out;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(lab_records_dir(), error)) {
    if (entry.path().extension() != ".json") continue;
    const UniqueFd fd = open_if_owned(entry.path());
    if (!fd) continue;
    try {
      LabRecord record = lab_record_from_json(nlohmann::json::parse(read_rest(fd)));
      if (process_is_running(record.pid, record.start_time)) {
        out.push_back(std::move(record));
        continue;
      }
    } catch (const std::exception&) {
      // The file was deleted after the listing, or truncated by a full disk. Either way the lab cannot be
      // reached.
    }
    std::error_code ignored;
    fs::remove(entry.path(), ignored);
  }
  std::sort(out.begin(), out.end(),
            [](const LabRecord& a, const LabRecord& b) { return a.started_wall_time < b.started_wall_time; });
  return out;
}

bool belongs_to_checkout(const LabRecord& lab, const fs::path& repository) {
  std::error_code ignored;
  return lab.repository.empty() || lab.repository == repository ||
         fs::equivalent(lab.repository, repository, ignored);
}

std::string current_lab_id() {
  for (const LabRecord& lab : running_labs())
    if (lab.pid == ::getpid()) return lab.id;
  fail(ErrorKind::infra,
       "cannot run the case: this worker's lab is missing from the registry of running labs");
}

LabRecord find_lab(const std::string& id, const fs::path& repository) {
  const std::vector<LabRecord> labs = running_labs();
  if (labs.empty())
    fail(ErrorKind::input, "no lab runs: start one with `{} up three-node`", invoked_program_name());
  std::vector<LabRecord> open;
  std::string all;
  for (const LabRecord& lab : labs) {
    if (lab.id == id) return lab;
    const bool here = belongs_to_checkout(lab, repository);
    if (here && lab.is_interactive()) open.push_back(lab);
    all += fmt::format("{} {} ({}{})", all.empty() ? "" : ",", lab.id, lab.activity,
                       here ? "" : " of " + lab.repository.native());
  }
  if (!id.empty()) fail(ErrorKind::input, "no running lab has the ID {}: choose one with --lab:{}", id, all);
  if (open.empty())
    fail(ErrorKind::input, "no lab of this checkout was left running by `{} up`: choose one with --lab:{}",
         invoked_program_name(), all);
  if (open.size() > 1) fail(ErrorKind::input, "several labs are running: choose one with --lab:{}", all);
  return open.front();
}

LabRecord find_lab_to_inspect(const std::string& id, const fs::path& repository) {
  std::vector<LabRecord> own = running_labs();
  std::erase_if(own, [&](const LabRecord& lab) { return !belongs_to_checkout(lab, repository); });
  return id.empty() && own.size() == 1 ? own.front() : find_lab(id, repository);
}

LabRecord::NodeEntry find_node(const LabRecord& lab, const std::string& name) {
  const std::string digits = name.rfind("node", 0) == 0 ? name.substr(4) : name;
  for (const auto& node : lab.nodes)
    if (std::to_string(node.number) == digits) return node;
  fail(ErrorKind::input, "{}: lab {} has nodes 1 to {}", name, lab.id, lab.nodes.size());
}

fs::path ssh_config(const LabRecord& lab) {
  const fs::path dir = lab.runtime_dir();
  fs::path config = dir / "ssh_config";
  // In ssh_config(5), quotes protect spaces, and a literal % must be doubled.
  const auto quoted = [](const fs::path& file) {
    std::string out = "\"";
    for (const char c : file.native()) out += c == '%' ? "%%" : std::string(1, c);
    return out + "\"";
  };
  const fs::path known = dir / "known_hosts";
  std::string keys;
  std::string text;
  for (const auto& node : lab.nodes) {
    keys += known_hosts_line(node.ssh_port, lab.ssh_host_public_key);
    text += fmt::format("Host node{}\n  Port {}\n", node.number, node.ssh_port);
  }
  text += fmt::format(
      "Host *\n  HostName 127.0.0.1\n  User root\n  IdentityFile {}\n  IdentitiesOnly yes\n"
      "  UserKnownHostsFile {}\n  StrictHostKeyChecking yes\n  LogLevel ERROR\n",
      quoted(lab.ssh_user_key_file), quoted(known));
  write_file(known, keys, 0600);
  write_file(config, text, 0600);
  return config;
}

}  // namespace o2lab
