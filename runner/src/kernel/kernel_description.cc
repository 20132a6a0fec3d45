// SPDX-License-Identifier: GPL-2.0-or-later
// Implements describe(), the text with which every command and report tells the user which kernel ran.
#include <fmt/ranges.h>

#include <map>
#include <vector>

#include "base/text/strings.h"
#include "kernel/build_record.h"
#include "kernel/builds.h"

namespace o2lab {

namespace {

std::string source_description(const KernelBuild& build, const BuildSource& source) {
  const std::string& version = source.version;
  if (version.empty()) return "Linux " + build.release;
  if (source.kind == "binary")
    return fmt::format("Linux {} from {}", build.release, fs::path(source.path).filename().native());
  // The package version "6.12.122-1~deb12u1" begins with the upstream version.
  if (source.kind == "debian") return "Debian " + version.substr(0, version.find('-'));
  return fmt::format("Linux {} from {}", version, fs::path(source.path).filename().native());
}

/// Returns one text for each origin of patches, in the order in which the build applies them.
std::vector<std::string> patch_groups(const BuildRecord& record) {
  constexpr size_t kMaxNamed = 2;
  std::map<std::string, std::vector<std::string>> by_origin;
  for (const BuildPatch& patch : record.patches)
    by_origin[patch.origin.value_or("other")].push_back(patch.name);
  std::vector<std::string> groups;
  if (const size_t count = by_origin["fixes"].size(); count > 0) {
    groups.push_back(fmt::format("{} fix{}", count, count == 1 ? "" : "es"));
    if (!record.without.empty())
      groups.back() += fmt::format(" (without {})", fmt::join(record.without, " and "));
  }
  if (const size_t count = by_origin["membership"].size(); count > 0)
    groups.push_back(fmt::format("{} membership patch{}", count, count == 1 ? "" : "es"));
  for (const std::string& name : by_origin["planted"])
    groups.push_back("planted defect " + fs::path(name).stem().native());
  const std::vector<std::string>& others = by_origin["other"];
  if (others.size() > kMaxNamed)
    groups.push_back(fmt::format("{} {}patches", others.size(), groups.empty() ? "" : "other "));
  else
    groups.insert(groups.end(), others.begin(), others.end());
  return groups;
}

}  // namespace

std::string describe(const KernelBuild& build) {
  const BuildRecord record = build_record_of(build);
  const BuildSource& source = record.source;
  std::string text = (build.has_prefixes ? "prefixes of " : "") + source_description(build, source);
  if (source.kind == "binary") return text;
  if (contains(build.release, "-rt-")) text += " rt";
  if (contains(build.release, "-cloud-")) text += " cloud";
  const std::vector<std::string> groups = patch_groups(record);
  for (const std::string& group : groups) text += " + " + group;
  // A user's tree may contain any change, so it is not called unpatched.
  if (groups.empty() && record.lists_patches)
    text += source.kind == "debian" ? ", unpatched" : ", no patches added";
  if (const std::vector<std::string>& files = record.not_built; !files.empty())
    text += fmt::format(", without the changes to {}{}", files.front(),
                        files.size() > 1 ? fmt::format(" and {} more", files.size() - 1) : "");
  if (const std::string flavour = record.flavour.value_or("stock"); flavour != "stock")
    text += ", " + record.config_description.value_or(flavour + " config");
  return text;
}

std::string describe(const KernelBuild& build, const std::map<int, const KernelBuild*>& others) {
  std::string text = describe(build);
  for (auto node = others.begin(); node != others.end();) {
    const std::string description = describe(*node->second);
    std::vector<std::string> names;
    for (; node != others.end() && describe(*node->second) == description; ++node)
      names.push_back(fmt::format("node{}", node->first));
    text += fmt::format("; {}: {}", fmt::join(names, ", "), description);
  }
  return text;
}

}  // namespace o2lab
