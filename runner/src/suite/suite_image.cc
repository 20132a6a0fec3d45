// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/suite_image.h"

#include <algorithm>
#include <array>
#include <sstream>

#include "base/error.h"
#include "base/files/archive.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/text/toml_reader.h"
#include "base/text/user_text.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

bool is_inside_directory(const fs::path& path, const fs::path& dir) {
  return std::mismatch(dir.begin(), dir.end(), path.begin(), path.end()).first == dir.end();
}

/// Returns the topology as TOML that means the same in another directory.
std::string topology_text_for_copy(const Topology& topology) {
  if (!topology.converted_toml.empty()) return topology.converted_toml;
  toml::table all = toml::parse(read_user_text_file(topology.file, size_limit::kConfiguration));
  if (auto* image = all.at_path("disk.image").as_string()) *image = topology.requirements.disk_image;
  std::ostringstream out;
  out << all;
  return out.str();
}

std::string last_error_line(std::string text) {
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return to_truncated_line(text.substr(text.rfind('\n') + 1));
}

}  // namespace

std::string suite_path_error(const fs::path& dir) {
  constexpr std::array kSystemDirs{"/",    "/bin", "/etc", "/lib",       "/lib64", "/root", "/run", "/sbin",
                                   "/tmp", "/usr", "/var", "/usr/local", "/home",  "/opt",  "/srv"};
  if (std::find(kSystemDirs.begin(), kSystemDirs.end(), dir) != kSystemDirs.end())
    return "this is a system directory: name a directory that contains only the suite";
  for (const char* reserved : {"/dev", "/proc", "/sys", "/usr/bin", "/usr/lib", "/usr/sbin", "/etc/ssh"})
    if (is_inside_directory(dir, reserved))
      return "the suite would hide system files of the nodes at this path: copy it to another place";
  for (const char* volume : {"/mnt", "/mnt1", "/mnt2", "/mnt3"})
    if (is_inside_directory(dir, volume))
      return "the nodes mount their volumes at this path: copy it to another place";
  return {};
}

fs::path suite_directory(const std::string& given) {
  std::error_code error;
  fs::path dir = fs::canonical(given, error);
  if (error) fail(ErrorKind::input, "--suite {}: {}", given, error.message());
  if (!fs::is_directory(dir, error)) fail(ErrorKind::input, "--suite {}: not a directory", given);
  const bool empty = fs::is_empty(dir, error);
  if (error) fail(ErrorKind::input, "--suite {}: {}", given, error.message());
  if (empty)
    fail(ErrorKind::input, "--suite {}: the directory is empty: name the directory of a built suite", given);
  if (const std::string reason = suite_path_error(dir); !reason.empty())
    fail(ErrorKind::input, "--suite {}: {}", given, reason);
  if (is_inside_directory(fs::weakly_canonical(cache_dir()), dir))
    fail(ErrorKind::input,
         "--suite {}: the directory contains the cache {}: name a directory that contains only the suite",
         given, cache_dir().native());
  return dir;
}

std::string topology_text_with_suite_image(const std::string& topology) {
  toml::table all = toml::parse(topology);
  all.emplace<toml::table>("node").first->second.as_table()->insert_or_assign("image", "suite");
  std::ostringstream out;
  out << all << '\n';
  return out.str();
}

namespace {

/// Creates suite.erofs in `staging`, and returns its path. Error messages start with `option`.
fs::path pack_directory(const fs::path& dir, const fs::path& staging, const char* option,
                        const std::vector<std::string>& mkfs_options, const StopFd& stop) {
  const fs::path program = find_program("mkfs.erofs");
  if (program.empty()) fail(ErrorKind::environment, "mkfs.erofs is missing: apt-get install erofs-utils");
  fs::path image = staging / "suite.erofs";
  const fs::path log = staging / "mkfs.log";
  std::vector<std::string> command{program.native(), "--quiet", "--all-root", "-x-1"};
  command.insert(command.end(), mkfs_options.begin(), mkfs_options.end());
  command.insert(command.end(), {image.native(), dir.native()});
  Process process = Process::start({.argv = command, .env = {}, .out = log});
  while (!process.wait(Deadline::in(100ms)))
    if (stop.raised()) fail(ErrorKind::environment, "interrupted");
  if (const ExitStatus status = *process.poll(); !status.ok())
    fail(free_bytes(staging) < (1ULL << 20) ? ErrorKind::environment : ErrorKind::input,
         "{} {}: cannot pack the directory into a disk image: {}: {}", option, dir.native(), status.text(),
         last_error_line(read_file_or_empty(log)));
  if (fs::file_size(image) > SuiteImage::kImageSizeBytes)
    fail(ErrorKind::input, "{} {}: larger than {} GiB", option, dir.native(),
         SuiteImage::kImageSizeBytes >> 30);
  return image;
}

}  // namespace

std::string pack_xfstests(const fs::path& dir, const fs::path& staging) {
  // With a fixed UUID and fixed timestamps, the same files give the same image.
  const StopFd never;
  const fs::path image = pack_directory(
      dir, staging, "--xfstests",
      {"-T0", "-U0264c4bb-0000-4000-8000-000000000002", "--exclude-path=.git", "--exclude-path=results"},
      never);
  std::string hash = digest_of(image).sha256;
  fs::resize_file(image, SuiteImage::kImageSizeBytes);
  return hash;
}

SuiteImage::SuiteImage(const fs::path& dir, const Topology& topology, const StopFd& stop)
    : staging_(cache_dir() / "suites"), topology_file_path_(staging_.path() / (topology.name + ".toml")) {
  write_file(topology_file_path_, topology_text_with_suite_image(topology_text_for_copy(topology)));
  fs::resize_file(pack_directory(dir, staging_.path(), "--suite", {}, stop), kImageSizeBytes);
}

}  // namespace o2lab
