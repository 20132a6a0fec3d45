// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/kvm_approval.h"

#include <fcntl.h>
#include <linux/kvm.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include <algorithm>
#include <fstream>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/files/sha256.h"
#include "base/process/process.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "base/time/real_date.h"

namespace o2lab {

namespace {

constexpr int kKvmApprovalSchema = 1;
constexpr std::chrono::days kLifetimeOfKvmRefusal(7);

/// Linux withdraws the clock source when it finds the TSC unstable. KVM then adjusts the TSC offsets itself.
bool host_kernel_trusts_tsc() {
  const fs::path dir = "/sys/devices/system/clocksource/clocksource0";
  const std::string current = first_line(read_file_or_empty(dir / "current_clocksource"));
  return current != "hpet" && current != "acpi_pm" &&
         std::ranges::count(split_words(read_file_or_empty(dir / "available_clocksource")), "tsc") > 0;
}

std::string qemu_file_version() {
  struct stat status {};
  if (::stat(find_program("qemu-system-x86_64").c_str(), &status) != 0) return "";
  return fmt::format("{} bytes, modified at {}", status.st_size, status.st_mtime);
}

struct StoredKvmComparison {
  fs::path file;
  KvmApprovals::HostParts host;
  bool approved = false;
  std::string reason;
  std::string date;  ///< in ISO 8601; empty in the files of older releases
};

/// Reads all files, because older releases named them after the host. The newest result comes first.
std::vector<StoredKvmComparison> read_kvm_comparisons(const fs::path& dir) {
  std::vector<StoredKvmComparison> out;
  std::error_code ignored;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir, ignored)) {
    if (entry.path().extension() != ".json") continue;
    try {
      const nlohmann::json stored = try_parse_json(read_file_or_empty(entry.path()));
      if (stored.at("schema") != kKvmApprovalSchema) continue;
      StoredKvmComparison one{
          .file = entry.path(), .host = {}, .reason = {}, .date = stored.value("date", "")};
      stored.at("host").get_to(one.host);
      stored.at("approved").get_to(one.approved);
      stored.at("reason").get_to(one.reason);
      out.push_back(std::move(one));
    } catch (const nlohmann::json::exception&) {
      // A damaged file approves nothing.
    }
  }
  std::ranges::sort(out, std::greater(),
                    [](const StoredKvmComparison& one) { return std::tie(one.date, one.file); });
  return out;
}

}  // namespace

std::string missing_kvm_clock_feature() {
  const UniqueFd kvm(::open("/dev/kvm", O_RDWR | O_CLOEXEC));
  if (!kvm) return "/dev/kvm cannot be opened";
  const auto has = [&](long capability) { return ::ioctl(kvm.get(), KVM_CHECK_EXTENSION, capability) > 0; };
  if (!has(KVM_CAP_VCPU_ATTRIBUTES) || !has(KVM_CAP_HALT_POLL) || !has(KVM_CAP_IMMEDIATE_EXIT))
    return "the host needs Linux 5.16 or later to set a guest's TSC offset";
  if (!has(KVM_CAP_TSC_DEADLINE_TIMER)) return "the host's KVM has no TSC deadline timer";
  return host_kernel_trusts_tsc() ? "" : "the host has no stable time stamp counter";
}

std::string host_cpu_hash() {
  std::ifstream in("/proc/cpuinfo");
  std::string out;
  for (std::string line; std::getline(in, line) && !line.empty();)
    for (const char* key : {"vendor_id", "cpu family", "model", "stepping", "flags"})
      if (line.starts_with(key)) out += line + '\n';
  return sha256_of(out);
}

std::string KvmApproval::text() const {
  if (state == State::approved) return "all cases use KVM: " + reason;
  if (state == State::unsupported) return "cases that wait use TCG: " + reason;
  return fmt::format("cases that wait use TCG: {}: to test KVM{}, run `{} doctor --compare`", reason,
                     state == State::refused ? " again" : "", invoked_program_name());
}

KvmApprovals KvmApprovals::of_this_host() {
  utsname host{};
  ::uname(&host);
  return {state_dir() / "kvm",
          {{"kernel", fmt::format("{} {}", host.release, host.version)},
           {"CPU", host_cpu_hash()},
           {"QEMU", qemu_file_version()}}};
}

KvmApproval KvmApprovals::read() const {
  using State = KvmApproval::State;
  KvmApproval untested{State::untested, "the lab's clock is untested under this host's KVM", true};
  for (const StoredKvmComparison& stored : read_kvm_comparisons(dir_)) {
    std::vector<std::string> other_parts;
    for (const auto& [name, version] : parts_)
      if (!stored.host.contains(name) || stored.host.at(name) != version) other_parts.push_back(name);
    if (other_parts.empty())
      return {stored.approved ? State::approved : State::refused, stored.reason,
              !stored.approved && stored.date < wall_time(Clock::now() - kLifetimeOfKvmRefusal)};
    if (other_parts.size() == 1)
      untested.reason = "the lab's clock was tested only with another " + other_parts.front();
  }
  return untested;
}

void KvmApprovals::write(bool approved, const std::string& reason) const {
  std::error_code reported_by_write;
  fs::create_directories(dir_, reported_by_write);
  const nlohmann::json stored{{"schema", kKvmApprovalSchema},
                              {"host", parts_},
                              {"approved", approved},
                              {"reason", reason},
                              {"date", real_date_now()}};
  write_file(dir_ / (sha256_of(json_text(stored.at("host"))).substr(0, 16) + ".json"),
             json_text(stored, 2) + "\n");
}

void KvmApprovals::remove() const {
  for (const StoredKvmComparison& stored : read_kvm_comparisons(dir_))
    if (stored.host == parts_) fs::remove(stored.file);
}

KvmApproval kvm_approval_of_this_host() {
  if (const std::string missing = missing_kvm_clock_feature(); !missing.empty())
    return {KvmApproval::State::unsupported, missing};
  return KvmApprovals::of_this_host().read();
}

}  // namespace o2lab
