// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/files/temporary_dir.h"

#include <fmt/format.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "base/error.h"
#include "base/process/process.h"

namespace o2lab {

namespace {

/// Returns the part of a directory name that identifies this host. Other hosts may share the parent
/// directory. Their directories are kept, because this host cannot check whether their processes are alive.
std::string host_tag() {
  utsname name{};
  ::uname(&name);
  return fmt::format("@{}-", name.nodename);
}

void remove_orphaned_dirs(const fs::path& parent) {
  const std::string mark = host_tag();
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator(parent, ignored)) {
    const std::string name = entry.path().filename();
    int pid = 0, used = 0;
    unsigned long long start = 0;
    if (std::sscanf(name.c_str(), "o2lab-%d-%llu%n", &pid, &start, &used) == 2 &&
        name.compare(static_cast<size_t>(used), mark.size(), mark) == 0 && process_start_ticks(pid) != start)
      fs::remove_all(entry.path(), ignored);
  }
}

}  // namespace

TemporaryDir::TemporaryDir(const fs::path& parent) {
  std::error_code error;
  fs::create_directories(parent, error);
  remove_orphaned_dirs(parent);
  std::string pattern =
      (parent / fmt::format("o2lab-{}-{}{}XXXXXX", ::getpid(), process_start_ticks(::getpid()), host_tag()))
          .native();
  if (error || ::mkdtemp(pattern.data()) == nullptr)
    fail(ErrorKind::environment, "{}: cannot create a temporary directory there: {}", parent.native(),
         error ? error.message() : std::strerror(errno));
  path_ = pattern;
}

TemporaryDir::~TemporaryDir() {
  std::error_code ignored;
  fs::remove_all(path_, ignored);
}

}  // namespace o2lab
