// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// A part of the series file (kernel-config/patches/series).
struct SeriesPart {
  std::string name;
  int patches = 0;
  std::string title;
};

/// Runs a build script (its path in the repository, then its arguments) and returns its output, which is also
/// copied to `progress` as it comes, unless that is null. If the script fails, throws its error line as an
/// input, environment or kernel error (the source does not build), depending on its exit code. Throws an
/// infra error once `stop` is raised.
std::string run_build_script(const fs::path& repository, const std::vector<std::string>& command,
                             const std::map<std::string, std::string>& environment, const StopFd& stop,
                             std::FILE* progress);

/// Returns KERNEL_SRC for a further build from the same source as the existing build of this flavour. Empty
/// if the user has set KERNEL_SRC or there is no build yet.
std::map<std::string, std::string> same_source(const fs::path& repository, const std::string& flavour);

/// Runs kernel-config/build.sh for `o2lab series` and `o2lab repro`.
class SeriesBuild {
 public:
  /// `series`: file or folder; empty: from the environment variable SERIES, otherwise that of the repository.
  /// `link`: see KERNEL_LINK in build.sh; empty: the name of the flavour.
  SeriesBuild(fs::path repository, std::string series, const StopFd& stop, std::string link = {});

  /// Returns the parts of the series; builds nothing.
  std::vector<SeriesPart> parts();
  /// Builds the missing modules of every prefix for one flavour. Copies the output of build.sh to `progress`
  /// as it comes. May take minutes the first time.
  void build(const std::string& flavour, std::FILE* progress);
  /// Builds one kernel as build/kernel/`link`: vmlinux of the whole series, and modules of the series up to
  /// the end of part `series_end` ("none": no part; empty: all of it), less the fixes `without`, plus
  /// `patches`. `source`: KERNEL_SRC if the user has not set it; empty: the source of the flavour's existing
  /// build.
  void build_modules(const std::string& flavour, const std::string& link, const std::string& series_end,
                     const std::vector<std::string>& without, const std::vector<fs::path>& patches,
                     std::FILE* progress, const std::string& source = {});

 private:
  std::string run(const std::string& mode, std::map<std::string, std::string> environment,
                  std::FILE* progress);

  fs::path repository_;
  std::string series_;
  const StopFd& stop_;
  std::string link_;
};

}  // namespace o2lab
