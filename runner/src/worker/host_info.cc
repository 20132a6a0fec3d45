// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/host_info.h"

#include <fmt/format.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <fstream>

#include "base/text/strings.h"
#include "base/version.h"
#include "kernel/build_record.h"
#include "kernel/source_commit.h"

namespace o2lab {

namespace {

/// Returns the value in the first line of `file` that starts with `key`, without surrounding spaces and
/// quotes.
std::string read_key_from_file(const char* file, const std::string& key, char separator) {
  std::ifstream in(file);
  for (std::string line; std::getline(in, line);) {
    if (line.rfind(key, 0) != 0) continue;
    return trimmed(line.substr(line.find(separator) + 1), " \t\"");
  }
  return "unknown";
}

}  // namespace

std::map<std::string, std::string> host_info() {
  utsname name{};
  ::uname(&name);
  return {{"name", name.nodename},
          {"o2lab", kVersion},
          {"o2lab_commit", kCommit},
          {"kernel", name.release},
          {"os", read_key_from_file("/etc/os-release", "PRETTY_NAME", '=')},
          {"cpu", read_key_from_file("/proc/cpuinfo", "model name", ':')},
          {"cpus", std::to_string(::sysconf(_SC_NPROCESSORS_ONLN))},
          {"memory", read_key_from_file("/proc/meminfo", "MemTotal", ':')}};
}

double load_per_cpu() {
  double load = 0;
  return ::getloadavg(&load, 1) == 1 ? load / static_cast<double>(::sysconf(_SC_NPROCESSORS_ONLN)) : 0;
}

KernelInfo kernel_info(const KernelBuild& build) {
  KernelInfo info;
  info.flavour = build.flavour;
  info.version = build.release;
  info.description = describe(build);
  const BuildRecord record = build_record_of(build);
  info.source = fmt::format("{} {}", record.source.path, record.source.version);
  info.commit = source_commit_of(build.dir);
  info.hash = record.hash;
  for (const BuildPatch& patch : record.patches) info.series.push_back(patch.name);
  return info;
}

}  // namespace o2lab
