// SPDX-License-Identifier: GPL-2.0-or-later
// Implements `o2lab run --connect qemu+ssh://HOST`, which runs the cases on a remote host.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/remote_host.h"
#include "cli/run_arguments.h"

namespace o2lab {

/// The arguments for `o2lab run` on the remote host, without the options that concern only this host, and the
/// files to upload.
struct RemoteArguments {
  std::vector<std::string> args;
  std::map<fs::path, fs::path>
      files_to_upload;  ///< maps the path in the uploaded directory to the local file
};
/// Converts the local command line `args`, which starts with "run", to the arguments for the remote host, and
/// collects the local files that the arguments name.
RemoteArguments remote_arguments(const std::vector<std::string>& args);

/// Runs `o2lab run` on another host. Uploads this program, the kernels and images that the cases need, and
/// the files named on the command line. Then runs the cases and downloads the run directory, even after an
/// interruption. The uploaded files stay in ~/.cache/o2lab/from on that host, so that the next run uploads
/// only changes. Returns the exit code of the run. Throws ErrorKind::environment if the host cannot be
/// reached or used.
int run_remote(const RemoteHost& host, const RunArguments& options, const StopFd& stop);

}  // namespace o2lab
