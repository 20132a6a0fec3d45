// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/imported_cluster.h"

#include <cctype>

#include "base/error.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"

namespace o2lab {

std::vector<std::string> read_configuration_lines(const fs::path& file) {
  std::error_code error;
  // This also fails for a pipe, which could not be read twice.
  static_cast<void>(fs::file_size(file, error));
  if (error) fail(ErrorKind::input, "{}: no such topology file ({})", file.native(), error.message());
  std::vector<std::string> lines = read_typed_lines(file);
  for (std::string& line : lines) {
    line = trimmed(line.substr(0, line.find('#')), " \t>");
    if (line.starts_with("export ")) line = trimmed(line.substr(line.find(' ')));
  }
  return lines;
}

std::string importable_cluster_name(const std::string& given, ImportedCluster& out) {
  constexpr size_t kMaxNameBytes = 16;
  std::string name = given;
  std::erase_if(name, [](unsigned char c) { return std::isalnum(c) == 0; });
  name = name.empty() ? "lab" : name.substr(0, kMaxNameBytes);
  if (!given.empty() && name != given)
    out.warnings.push_back(
        fmt::format("{}: the lab names the cluster {}, because mkfs.ocfs2 takes only 16 letters and digits",
                    out.file.native(), name));
  return name;
}

}  // namespace o2lab
