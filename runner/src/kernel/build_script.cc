// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/build_script.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include <sstream>

#include "base/clock.h"
#include "base/error.h"
#include "base/files/memory_file.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "kernel/build_error.h"

namespace o2lab {

std::string run_build_script(const fs::path& repository, const std::vector<std::string>& command,
                             const BuildVariables& environment, const StopFd& stop, std::FILE* progress) {
  const fs::path script = repository / command.front();
  if (::access(script.c_str(), X_OK) != 0)
    fail(ErrorKind::environment, "{}: build script not found: run o2lab from a checkout, or set O2LAB_ROOT",
         script.native());
  const MemoryFile output;
  Process::Options options;
  options.argv = command;
  options.argv.front() = script.native();
  options.out = output.path();
  options.env = environment;
  Process process = Process::start(options);
  size_t printed = 0;
  std::optional<ExitStatus> status;
  do {
    status = process.wait(Deadline::in(250ms));
    if (stop.raised()) {
      process.stop_group(10s);
      fail(ErrorKind::infra, "interrupted while building");
    }
    if (progress == nullptr) continue;
    const std::string text = read_file(output.path());
    // Print only complete lines. Omit the error line, which is thrown below, and the line with the path of
    // the finished build.
    const size_t end = text.rfind('\n') + 1;
    for (std::istringstream lines(text.substr(printed, end - printed)); !lines.eof();) {
      std::string line;
      if (std::getline(lines, line) && !line.starts_with(kKernelErrorPrefix) &&
          !contains(line, " is ready: "))
        fmt::print(progress, "{}\n", line);
    }
    std::fflush(progress);
    printed = end;
  } while (!status);
  std::string text = read_file(output.path());
  if (!status->ok()) {
    const Error error = error_of_build_script(text, *status);
    fail(error.kind(), "{}: {}", fmt::join(command, " "), error.what());
  }
  return text;
}

std::string run_patch_script(const fs::path& repository, const std::vector<std::string>& command,
                             const BuildVariables& environment, const StopFd& stop, std::FILE* progress) {
  try {
    return run_build_script(repository, command, environment, stop, progress);
  } catch (const Error& error) {
    const std::string text = error.what();
    const std::string command_prefix = fmt::format("{}: ", fmt::join(command, " "));
    throw Error(error.kind(), text.starts_with(command_prefix) ? text.substr(command_prefix.size()) : text);
  }
}

std::string last_output_line(const std::string& output) {
  const std::string text = trimmed(output, "\n");
  return text.substr(text.rfind('\n') + 1);
}

}  // namespace o2lab
