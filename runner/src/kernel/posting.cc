// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/posting.h"

#include <fmt/ranges.h>

#include "base/error.h"
#include "base/files/paths.h"
#include "kernel/build_script.h"

namespace o2lab {

Posting read_posting(const fs::path& repository, const std::vector<std::string>& inputs, const fs::path& into,
                     const StopFd& stop) {
  std::vector<std::string> command{"kernel-config/mail.sh", "--into", into};
  command.insert(command.end(), inputs.begin(), inputs.end());
  Posting out;
  out.dir = last_output_line(run_patch_script(repository, command, {}, stop, nullptr));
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
  // This is the placeholder that git format-patch writes into a cover letter.
  if (out.title.empty() || out.title == "*** SUBJECT HERE ***") out.title = out.titles.front();
  return out;
}

bool have_same_binaries(const fs::path& one, const fs::path& other) {
  const auto same = [&](const char* file) {
    return read_file_or_empty(one / file) == read_file_or_empty(other / file);
  };
  return same("modules.erofs") && same("vmlinux") && same("bzImage");
}

}  // namespace o2lab
