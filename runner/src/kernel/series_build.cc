// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/series_build.h"

#include <fcntl.h>
#include <fmt/ranges.h>
#include <stdlib.h>
#include <unistd.h>

#include <cstdlib>
#include <sstream>

#include "base/clock.h"
#include "base/error.h"
#include "base/process.h"
#include "kernel/builds.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

namespace {

/// A temporary file; the destructor deletes it.
class ScratchFile {
 public:
  ScratchFile() : fd_(::mkostemp(name_, O_CLOEXEC)) {
    if (!fd_) fail_errno("create a temporary file in /tmp");
  }
  ~ScratchFile() { ::unlink(name_); }
  ScratchFile(const ScratchFile&) = delete;
  ScratchFile& operator=(const ScratchFile&) = delete;
  const char* name() const { return name_; }

 private:
  char name_[25] = "/tmp/o2lab-build-XXXXXX";
  UniqueFd fd_;
};

/// Returns the error line of a build script without its prefix "kernel: error: " or "images: ". If there is
/// none, returns the exit status and the last line of the output.
std::string last_words(const std::string& output, const ExitStatus& status) {
  constexpr std::string_view kMark = "kernel: error: ";
  const size_t at = output.rfind(kMark);
  if (at == std::string::npos) {
    const size_t end = output.find_last_not_of('\n');
    if (end == std::string::npos) return status.text();
    const size_t begin = output.rfind('\n', end) + 1;
    const std::string line = output.substr(begin, end + 1 - begin);
    constexpr std::string_view kOfImage = "images: ";
    if (line.starts_with(kOfImage)) return line.substr(kOfImage.size());
    return fmt::format("{} after: {}", status.text(), line);
  }
  const size_t begin = at + kMark.size();
  return output.substr(begin, output.find('\n', begin) - begin);
}

}  // namespace

SeriesBuild::SeriesBuild(fs::path repository, std::string series, const StopFd& stop, std::string link)
    : repository_(std::move(repository)), series_(std::move(series)), stop_(stop), link_(std::move(link)) {
  if (!series_.empty()) series_ = fs::absolute(series_).native();
}

std::string run_build_script(const fs::path& repository, const std::vector<std::string>& command,
                             const std::map<std::string, std::string>& environment, const StopFd& stop,
                             std::FILE* progress) {
  const fs::path script = repository / command.front();
  if (::access(script.c_str(), X_OK) != 0)
    fail(ErrorKind::environment, "{}: not there: run o2lab of a checkout, or set O2LAB_ROOT",
         script.native());
  const ScratchFile output;
  Process::Options options;
  options.argv = command;
  options.argv.front() = script.native();
  options.out = output.name();
  options.env = environment;
  Process process = Process::start(options);
  size_t shown = 0;
  std::optional<ExitStatus> status;
  do {
    status = process.wait(Deadline::in(250ms));
    if (stop.raised()) {
      process.stop_group(10s);
      fail(ErrorKind::infra, "interrupted while building");
    }
    if (progress == nullptr) continue;
    const std::string text = read_file(output.name());
    // Print only complete lines; no error line, as that is thrown later, and not where the build is.
    const size_t end = text.rfind('\n') + 1;
    for (std::istringstream lines(text.substr(shown, end - shown)); !lines.eof();) {
      std::string line;
      if (std::getline(lines, line) && !line.starts_with("kernel: error: ") &&
          line.find(" is ready: ") == std::string::npos)
        fmt::print(progress, "{}\n", line);
    }
    std::fflush(progress);
    shown = end;
  } while (!status);
  std::string text = read_file(output.name());
  if (!status->ok())
    fail(status->code == 2   ? ErrorKind::input
         : status->code == 4 ? ErrorKind::kernel
                             : ErrorKind::environment,
         "{}: {}", fmt::join(command, " "), last_words(text, *status));
  return text;
}

namespace {

bool source_is_set() {
  const char* set = std::getenv("KERNEL_SRC");
  return set != nullptr && *set != '\0';
}

}  // namespace

std::map<std::string, std::string> same_source(const fs::path& repository, const std::string& flavour) {
  if (source_is_set()) return {};
  const std::string base = KernelRef(flavour).base().name();
  if (!fs::exists(KernelRef(base).dir(repository) / "build.json")) return {};
  const std::string source = source_of(load_kernel(repository, base));
  if (source.empty()) return {};
  return {{"KERNEL_SRC", source}};
}

std::string SeriesBuild::run(const std::string& mode, std::map<std::string, std::string> environment,
                             std::FILE* progress) {
  const std::string flavour =
      environment.count("KERNEL") > 0 ? environment["KERNEL"] : default_kernel(repository_);
  environment.merge(same_source(repository_, flavour));
  if (!series_.empty()) environment["SERIES"] = series_;
  if (!link_.empty()) environment["KERNEL_LINK"] = link_;
  return run_build_script(repository_, {"kernel-config/build.sh", mode}, environment, stop_, progress);
}

std::vector<SeriesPart> SeriesBuild::parts() {
  std::vector<SeriesPart> out;
  std::istringstream in(run("--parts", {}, nullptr));
  SeriesPart part;
  while (std::getline(in, part.name, '\t') && in >> part.patches && in.ignore() &&
         std::getline(in, part.title))
    out.push_back(part);
  if (out.empty()) fail(ErrorKind::input, "the series has no patch: there is no prefix to try");
  return out;
}

void SeriesBuild::build(const std::string& flavour, std::FILE* progress) {
  run("--prefixes", {{"KERNEL", flavour}}, progress);
}

void SeriesBuild::build_modules(const std::string& flavour, const std::string& link,
                                const std::string& series_end, const std::vector<std::string>& without,
                                const std::vector<fs::path>& patches, std::FILE* progress,
                                const std::string& source) {
  std::string list;
  for (const fs::path& patch : patches) list += (list.empty() ? "" : " ") + patch.native();
  std::map<std::string, std::string> environment{
      {"KERNEL", flavour}, {"KERNEL_LINK", link}, {"SERIES_END", series_end}, {"PATCHES", list}};
  environment["WITHOUT"] = fmt::format("{}", fmt::join(without, " "));
  if (!source.empty() && !source_is_set()) environment["KERNEL_SRC"] = source;
  run("--modules", std::move(environment), progress);
}

}  // namespace o2lab
