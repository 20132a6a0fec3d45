// SPDX-License-Identifier: GPL-2.0-or-later
// Implements describe(), the text with which every command and report tells the user which kernel ran.
#include <fmt/ranges.h>

#include <map>
#include <vector>

#include "base/text/strings.h"
#include "kernel/builds.h"

namespace o2lab {

namespace {

std::string source_description(const KernelBuild& build, const nlohmann::json& source) {
  const std::string version = source.value("version", "");
  if (version.empty()) return "Linux " + build.release;
  if (source.value("kind", "") == "binary")
    return fmt::format("Linux {} from {}", build.release,
                       fs::path(source.value("path", "")).filename().native());
  // The package version "6.12.122-1~deb12u1" begins with the upstream version.
  if (source.value("kind", "") == "debian") return "Debian " + version.substr(0, version.find('-'));
  return fmt::format("Linux {} from {}", version, fs::path(source.value("path", "")).filename().native());
}

/// Returns one text for each origin of patches, in the order in which the build applies them.
std::vector<std::string> patch_groups(const nlohmann::json& info) {
  constexpr size_t kMaxNamed = 2;
  std::map<std::string, std::vector<std::string>> by_origin;
  // A build of an earlier release does not record the origin.
  for (const nlohmann::json& patch : info.value("patches", nlohmann::json::array()))
    by_origin[patch.value("origin", "other")].push_back(patch.value("name", ""));
  std::vector<std::string> groups;
  if (const size_t count = by_origin["fixes"].size(); count > 0) {
    groups.push_back(fmt::format("{} fix{}", count, count == 1 ? "" : "es"));
    if (const auto without = info.value("without", std::vector<std::string>()); !without.empty())
      groups.back() += fmt::format(" (without {})", fmt::join(without, " and "));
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
  const nlohmann::json info = build.info.is_object() ? build.info : nlohmann::json::object();
  const nlohmann::json source = info.value("source", nlohmann::json::object());
  std::string text = (build.has_prefixes ? "prefixes of " : "") + source_description(build, source);
  if (source.value("kind", "") == "binary") return text;
  if (contains(build.release, "-rt-")) text += " rt";
  if (contains(build.release, "-cloud-")) text += " cloud";
  const std::vector<std::string> groups = patch_groups(info);
  for (const std::string& group : groups) text += " + " + group;
  // A user's tree may contain any change, so it is not called unpatched.
  if (groups.empty() && info.contains("patches"))
    text += source.value("kind", "") == "debian" ? ", unpatched" : ", no patches added";
  if (const auto files = info.value("not_built", std::vector<std::string>()); !files.empty())
    text += fmt::format(", without the changes to {}{}", files.front(),
                        files.size() > 1 ? fmt::format(" and {} more", files.size() - 1) : "");
  if (const std::string flavour = info.value("flavour", "stock"); flavour != "stock")
    text += ", " + info.value("config_description", flavour + " config");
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
