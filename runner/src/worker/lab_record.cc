// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/lab_record.h"

#include <algorithm>

#include "base/error.h"
#include "base/installed.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/supervisor.h"
#include "base/valid_text.h"
#include "ssh/keys.h"

namespace o2lab {

namespace {

fs::path labs_dir() {
  fs::path dir = published_lab_file("").parent_path();
  std::error_code error;
  fs::create_directories(dir, error);
  if (error) fail(ErrorKind::environment, "{}: cannot be created: {}", dir.native(), error.message());
  return dir;
}

nlohmann::json json_of(const LabRecord& record) {
  nlohmann::json nodes = nlohmann::json::array();
  for (const auto& node : record.nodes)
    nodes.push_back({{"number", node.number}, {"ssh_port", node.ssh_port}});
  return {{"id", record.id},
          {"pid", record.pid},
          {"start_time", record.start_time},
          {"supervisor", record.supervisor},
          {"supervisor_start_time", record.supervisor_start_time},
          {"started", record.started},
          {"what", record.what},
          {"kernel", record.kernel},
          {"cluster", record.cluster},
          {"by_hand", record.by_hand},
          {"kept", record.kept},
          {"repository", record.repository.native()},
          {"events", record.events.native()},
          {"run_dir", record.run_dir.native()},
          {"user_key", record.user_key.native()},
          {"host_public", record.host_public},
          {"nodes", nodes}};
}

LabRecord record_of(const nlohmann::json& in) {
  LabRecord record;
  in.at("id").get_to(record.id);
  in.at("pid").get_to(record.pid);
  in.at("start_time").get_to(record.start_time);
  in.at("supervisor").get_to(record.supervisor);
  in.at("supervisor_start_time").get_to(record.supervisor_start_time);
  in.at("started").get_to(record.started);
  in.at("what").get_to(record.what);
  in.at("by_hand").get_to(record.by_hand);
  record.kernel = in.value("kernel", "");
  record.cluster = in.value("cluster", "");
  record.kept = in.value("kept", false);
  record.repository = in.value("repository", "");
  record.events = in.value("events", "");
  record.run_dir = in.at("run_dir").get<std::string>();
  record.user_key = in.at("user_key").get<std::string>();
  in.at("host_public").get_to(record.host_public);
  for (const auto& node : in.at("nodes"))
    record.nodes.push_back({node.at("number").get<int>(), node.at("ssh_port").get<uint16_t>()});
  return record;
}

}  // namespace

std::string setup_of_lab(const LabRecord& lab) {
  return lab.kernel.empty() ? ""
                            : fmt::format("  kernel {}\n  {}\n", one_line(lab.kernel, 1000), lab.cluster);
}

PublishedLab::PublishedLab(LabRecord record) : file_(published_lab_file(record.id)) {
  labs_dir();  // creates the directory
  leave_clean_published(file_);
  record.supervisor = supervisor_pid();
  record.supervisor_start_time = start_time_of(record.supervisor);
  write_file(file_, json_text(json_of(record), 2) + "\n", 0600);
}

PublishedLab::~PublishedLab() {
  std::error_code ignored;
  fs::remove(file_, ignored);
}

std::vector<LabRecord> running_labs() {
  std::vector<LabRecord> out;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(labs_dir(), error)) {
    if (entry.path().extension() != ".json") continue;
    const UniqueFd fd = open_own(entry.path());
    if (!fd) continue;
    try {
      LabRecord record = record_of(nlohmann::json::parse(read_rest(fd)));
      if (process_runs(record.pid, record.start_time)) {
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
            [](const LabRecord& a, const LabRecord& b) { return a.started < b.started; });
  return out;
}

bool is_of(const LabRecord& lab, const fs::path& repository) {
  std::error_code ignored;
  return lab.repository.empty() || lab.repository == repository ||
         fs::equivalent(lab.repository, repository, ignored);
}

LabRecord find_lab(const std::string& id, const fs::path& repository) {
  const std::vector<LabRecord> labs = running_labs();
  if (labs.empty()) fail(ErrorKind::input, "no lab runs: start one with `{} up three-node`", typed_program());
  std::vector<LabRecord> open;
  std::string all;
  for (const LabRecord& lab : labs) {
    if (lab.id == id) return lab;
    const bool here = is_of(lab, repository);
    if (here && (lab.by_hand || lab.kept)) open.push_back(lab);
    all += fmt::format("{} {} ({}{})", all.empty() ? "" : ",", lab.id, lab.what,
                       here ? "" : " of " + lab.repository.native());
  }
  if (!id.empty()) fail(ErrorKind::input, "no running lab has the ID {}: choose one with --lab:{}", id, all);
  if (open.empty())
    fail(ErrorKind::input, "no lab of this checkout was left running by `{} up`: choose one with --lab:{}",
         typed_program(), all);
  if (open.size() > 1) fail(ErrorKind::input, "several labs are running: choose one with --lab:{}", all);
  return open.front();
}

LabRecord lab_to_enter(const std::string& id, const fs::path& repository) {
  std::vector<LabRecord> own = running_labs();
  std::erase_if(own, [&](const LabRecord& lab) { return !is_of(lab, repository); });
  return id.empty() && own.size() == 1 ? own.front() : find_lab(id, repository);
}

LabRecord::NodeEntry find_node(const LabRecord& lab, const std::string& name) {
  const std::string digits = name.rfind("node", 0) == 0 ? name.substr(4) : name;
  for (const auto& node : lab.nodes)
    if (std::to_string(node.number) == digits) return node;
  fail(ErrorKind::input, "{}: lab {} has nodes 1 to {}", name, lab.id, lab.nodes.size());
}

fs::path ssh_config(const LabRecord& lab) {
  const fs::path dir = lab.user_key.parent_path();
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
    keys += known_hosts_line(node.ssh_port, lab.host_public);
    text += fmt::format("Host node{}\n  Port {}\n", node.number, node.ssh_port);
  }
  text += fmt::format(
      "Host *\n  HostName 127.0.0.1\n  User root\n  IdentityFile {}\n  IdentitiesOnly yes\n"
      "  UserKnownHostsFile {}\n  StrictHostKeyChecking yes\n  LogLevel ERROR\n",
      quoted(lab.user_key), quoted(known));
  write_file(known, keys, 0600);
  write_file(config, text, 0600);
  return config;
}

}  // namespace o2lab
