// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/patch_builds.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>

#include "base/error.h"
#include "base/paths.h"
#include "base/strings.h"
#include "kernel/kernel_ref.h"
#include "kernel/series_build.h"

namespace o2lab {

namespace {

std::string last_line_of(const std::string& output) {
  const std::string text = trimmed(output, "\n");
  return text.substr(text.rfind('\n') + 1);
}

/// As run_build_script(), but an error does not name the script: the user has not called it.
std::string run_for_patch(const fs::path& repository, const std::vector<std::string>& command,
                          const std::map<std::string, std::string>& environment, const StopFd& stop,
                          std::FILE* progress) {
  try {
    return run_build_script(repository, command, environment, stop, progress);
  } catch (const Error& error) {
    const std::string text = error.what();
    const std::string called = fmt::format("{}: ", fmt::join(command, " "));
    throw Error(error.kind(), text.starts_with(called) ? text.substr(called.size()) : text);
  }
}

}  // namespace

Posting read_posting(const fs::path& repository, const std::vector<std::string>& inputs, const fs::path& into,
                     const StopFd& stop, std::FILE* remarks) {
  std::vector<std::string> command{"kernel-config/mail.sh", "--into", into};
  command.insert(command.end(), inputs.begin(), inputs.end());
  Posting out;
  const std::string said = run_for_patch(repository, command, {}, stop, nullptr);
  out.dir = last_line_of(said);
  if (remarks != nullptr) fmt::print(remarks, "{}", said.substr(0, said.rfind(out.dir.native())));
  const nlohmann::json about = nlohmann::json::parse(read_file(out.dir / "about.json"));
  about.at("title").get_to(out.title);
  about.at("message_id").get_to(out.message_id);
  about.at("version").get_to(out.version);
  about.at("older_versions").get_to(out.older_versions);
  about.at("replies_with_diff").get_to(out.replies_with_diff);
  about.at("missing").get_to(out.missing);
  about.at("remarks").get_to(out.remarks);
  about.at("left_out").get_to(out.left_out);
  about.at("posting").get_to(out.posting);
  for (const nlohmann::json& patch : about.at("patches"))
    out.titles.push_back(patch.value(patch.value("title", "").empty() ? "file" : "title", ""));
  // What git format-patch leaves in a cover letter that nobody has filled in.
  if (out.title.empty() || out.title == "*** SUBJECT HERE ***") out.title = out.titles.front();
  return out;
}

bool boot_the_same(const fs::path& one, const fs::path& other) {
  const auto same = [&](const char* file) {
    return read_file_or_empty(one / file) == read_file_or_empty(other / file);
  };
  return same("modules.erofs") && same("vmlinux") && same("bzImage");
}

PatchBuilds::PatchBuilds(fs::path repository, std::string base, bool whole, const StopFd& stop)
    : repository_(std::move(repository)),
      base_(std::move(base)),
      whole_(whole),
      stop_(stop),
      scratch_(cache_dir() / "try/work") {}

std::string PatchBuilds::run(const std::string& step, const std::string& argument) const {
  return run_for_patch(repository_, {"kernel-config/try.sh", step, base_, scratch(), argument},
                       {{"WHOLE", whole_ ? "yes" : "no"}}, stop_, stderr);
}

PatchFit PatchBuilds::apply(const Posting& posting) {
  run("apply", posting.dir);
  auto fit = nlohmann::json::parse(read_file(scratch() / "applied.json")).get<PatchFit>();
  paths_ = fit.paths;
  return fit;
}

const std::string& PatchBuilds::kernel(size_t patches) {
  if (const auto built = kernels_.find(patches); built != kernels_.end()) return built->second;
  const std::string line = last_line_of(run("build", std::to_string(patches)));
  return kernels_[patches] = line.substr(line.rfind(' ') + 1);
}

std::vector<ChangedLine> PatchBuilds::lines() const {
  return changed_lines(read_file(scratch() / "changes.diff"),
                       [this](const std::string& file) { return read_file(scratch() / "new" / file); });
}

std::vector<std::string> PatchBuilds::warnings(size_t patches) {
  std::vector<std::string> out;
  std::istringstream in(read_file_or_empty(KernelRef(kernel(patches)).dir(repository_) / "warnings"));
  for (std::string line; std::getline(in, line);)
    for (const std::string& path : paths_) {
      const size_t colon = line.find(':');
      if (fs::path(line.substr(0, colon)).filename() != fs::path(path).filename()) continue;
      if (const std::string text = path + line.substr(colon); std::ranges::count(out, text) == 0)
        out.push_back(text);
    }
  return out;
}

std::vector<std::string> PatchBuilds::new_warnings(size_t patches) {
  std::vector<std::string> out = warnings(patches);
  // Lines move.
  for (const std::string& old : warnings(0))
    std::erase_if(
        out, [&](const std::string& line) { return line.ends_with(old.substr(old.find(": warning: "))); });
  return out;
}

}  // namespace o2lab
