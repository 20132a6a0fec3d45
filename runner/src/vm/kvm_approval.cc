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
#include "base/installed.h"
#include "base/parse_json.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/sha256.h"
#include "base/strings.h"
#include "base/valid_text.h"

namespace o2lab {

namespace {

constexpr int kKvmApprovalSchema = 1;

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

KvmApprovalFile KvmApprovalFile::of_this_host() {
  utsname host{};
  ::uname(&host);
  // Several hosts may share a home directory.
  return {state_dir() / "kvm" / fmt::format("{}.json", host.nodename),
          {{"kernel", fmt::format("{} {}", host.release, host.version)},
           {"CPU", host_cpu_hash()},
           {"QEMU", qemu_file_version()}}};
}

KvmApproval KvmApprovalFile::read() const {
  using State = KvmApproval::State;
  constexpr const char* kUntested = "the lab's clock is untested under this host's KVM";
  try {
    const nlohmann::json stored = try_parse_json(read_file_or_empty(file_));
    if (stored.at("schema") != kKvmApprovalSchema) return {State::untested, kUntested};
    for (const auto& [name, version] : parts_)
      if (stored.at("host").at(name) != version)
        return {State::untested, fmt::format("the host's {} has changed", name)};
    const bool approved = stored.at("approved").get<bool>();
    return {approved ? State::approved : State::refused, stored.at("reason").get<std::string>()};
  } catch (const nlohmann::json::exception&) {
    return {State::untested, kUntested};
  }
}

void KvmApprovalFile::write(bool approved, const std::string& reason) const {
  std::error_code reported_by_write;
  fs::create_directories(file_.parent_path(), reported_by_write);
  const nlohmann::json stored{
      {"schema", kKvmApprovalSchema}, {"host", parts_}, {"approved", approved}, {"reason", reason}};
  write_file(file_, json_text(stored, 2) + "\n");
}

KvmApproval kvm_approval_of_this_host() {
  if (const std::string missing = missing_kvm_clock_feature(); !missing.empty())
    return {KvmApproval::State::unsupported, missing};
  return KvmApprovalFile::of_this_host().read();
}

}  // namespace o2lab
