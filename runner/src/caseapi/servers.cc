// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/servers.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <fstream>
#include <sstream>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/line_splitter.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "console/kernel_report.h"
#include "judge/audits/audit_checks.h"

namespace o2lab {

namespace {

constexpr std::string_view kTwoServersNamePrefix = "TwoOf";

std::string debian_release_of(const CaseSpec& spec) {
  return lower_case(
      spec.name.substr(spec.name.starts_with(kTwoServersNamePrefix) ? kTwoServersNamePrefix.size() : 0));
}

std::string cloud_script_path(const char* name) {
  return (repository_root() / "images/cloud" / name).native();
}

std::vector<std::string> servers_test_command(const CaseSpec& spec) {
  std::vector<std::string> argv = {cloud_script_path("servers_test.sh"), "--keep", "--release",
                                   debian_release_of(spec)};
  if (spec.name.starts_with(kTwoServersNamePrefix)) argv.emplace_back("--two");
  return argv;
}

/// Follows a file that another process appends to, like `tail -f`.
class FileFollower {
 public:
  FileFollower(fs::path file, LineSplitter::Callback on_line)
      : file_(std::move(file)), lines_(std::move(on_line)) {}

  void read_new_lines() {
    std::ifstream in(file_, std::ios::binary);
    in.seekg(offset_);
    std::array<char, 1 << 16> buffer{};
    while (in.read(buffer.data(), buffer.size()) || in.gcount() > 0) {
      lines_.feed({buffer.data(), static_cast<size_t>(in.gcount())}, Clock::now());
      offset_ += in.gcount();
    }
  }

 private:
  const fs::path file_;
  LineSplitter lines_;
  std::streamoff offset_ = 0;
};

/// Searches the console of a server for kernel reports.
class ServerConsole {
 public:
  ServerConsole(CaseRecord& record, int node, fs::path file)
      : parser_([&record, node](const KernelReport& report) { record.report(node, report); }),
        file_(std::move(file), [this](const StampedLine& line) { parser_.feed(line.text, line.at); }) {}

  void read_new_lines() {
    file_.read_new_lines();
    parser_.flush(Clock::now());
  }

 private:
  KernelReportParser parser_;
  FileFollower file_;
};

/// The servers of one case. The destructor shuts them down and moves their console logs and journals to the
/// case directory.
class DebianServers {
 public:
  explicit DebianServers(Lab& lab)
      : lab_(lab),
        dir_(lab.cluster().plan().log_dir),
        output_(log(), [this](const StampedLine& line) { on_output(line.text); }),
        steps_(state() / "steps", [this](const StampedLine& line) { on_step_time(line.text); }),
        test_(start(servers_test_command(lab.spec()))) {
    for (int node = 1; node <= kMaxDebianServers; ++node)
      consoles_.push_back(std::make_unique<ServerConsole>(lab.record(), node, node_file(node, "console")));
  }
  DebianServers(const DebianServers&) = delete;
  DebianServers& operator=(const DebianServers&) = delete;
  ~DebianServers() {
    try {
      test_.stop_group(5s);
      for (int node = 1; node <= kMaxDebianServers; ++node)
        for (const char* kind : {"console", "journal"})
          if (const fs::path file = node_file(node, kind); fs::exists(file))
            fs::rename(file, dir_ / file.filename());
      start({cloud_script_path("servers.sh"), "down"}).wait(Deadline::in_host_time(60s));
    } catch (const std::exception& error) {
      lab_.events().add(0, event_type::kServerShutdownFailed, {{"error", error.what()}});
    }
  }

  void run_steps() {
    std::optional<ExitStatus> status;
    lab_.wait_until("servers_test.sh to end", kServersTimeout, [&] {
      status = test_.poll();
      output_.read_new_lines();
      steps_.read_new_lines();
      for (const auto& console : consoles_) console->read_new_lines();
      return PredicateResult{status.has_value(), last_message_};
    });
    if (!status->ok()) fail(ErrorKind::check, "{}", last_message_);
  }

  void check_volume() {
    const TimePoint begun = Clock::now();
    VolumeCheckResult faults = o2lab::check_volume(state() / "shared.img");
    // The servers have shut down cleanly, so a dirty journal counts as damage.
    if (!faults.dirty_journals.empty())
      faults.damage +=
          fmt::format("the journals of slots {} need a replay", fmt::join(faults.dirty_journals, " "));
    const Duration took = Clock::now() - begun;
    for (const auto& [name, found] :
         {std::pair("fsck_clean", faults.damage), std::pair(kDeletedFilesAuditName, faults.orphans)}) {
      AuditResult result;
      result.name = name;
      result.looked_at = "the volume of the servers";
      if (!found.empty()) result.findings.push_back(found);
      result.took = took;
      lab_.record().audit(std::move(result));
    }
  }

 private:
  fs::path log() const { return dir_ / "servers.log"; }
  fs::path state() const { return dir_ / "servers"; }
  fs::path node_file(int node, const char* kind) const {
    return state() / fmt::format("node{}.{}", node, kind);
  }
  Process start(const std::vector<std::string>& argv) const {
    return Process::start({.argv = argv, .env = {{"SERVERS", state().native()}}, .out = log()});
  }
  /// Parses a progress line of the test script, such as "[ 458 s] node1 has the volume".
  void on_output(const std::string& line) {
    const size_t end = line.find("] ");
    if (!line.starts_with('[') || end == std::string::npos) return;
    last_message_ = line.substr(end + 2);
    if (const std::string failed = "FAILED: "; last_message_.starts_with(failed))
      last_message_.erase(0, failed.size());
    else
      lab_.step(last_message_);
  }
  /// Parses the name of a finished step and its duration in seconds, such as "failover 61".
  void on_step_time(const std::string& line) {
    std::istringstream in(line);
    std::string name;
    int seconds = 0;
    if (in >> name >> seconds)
      lab_.record().interval(make_interval(name, std::chrono::seconds(seconds), {}, {}));
  }

  Lab& lab_;
  const fs::path dir_;
  std::string last_message_;
  FileFollower output_;
  FileFollower steps_;
  std::vector<std::unique_ptr<ServerConsole>> consoles_;
  Process test_;
};

}  // namespace

std::string servers_unavailable_reason(const CaseSpec& spec) {
  if (spec.nodes > 0) return {};
  if (::geteuid() != 0) return "needs root, to make a network for its servers";
  const std::string release = debian_release_of(spec);
  if (fs::exists(repository_root() / "build/servers" / release / "made-of")) return {};
  return fmt::format("needs its servers: make servers RELEASE={}", release);
}

void test_servers(Lab& lab) {
  DebianServers servers(lab);
  servers.run_steps();
  servers.check_volume();
}

}  // namespace o2lab
