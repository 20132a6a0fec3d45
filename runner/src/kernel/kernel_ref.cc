// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_ref.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "kernel/kernel_additions.h"

namespace o2lab {

namespace {

/// Matches 6.1, 6.1.76, the package version 6.1.76-1~bpo11+1, and the releases 6.1.0-18-amd64
/// and 6.12.9+bpo-rt-amd64.
bool is_debian_kernel_version(const std::string& text) {
  static const Pattern version(
      R"([0-9]+\.[0-9]+(\.[0-9]+)?((~rc[0-9]+)?-[0-9]+([+~][+~.0-9a-z]+)?|[-+][-+.0-9a-z]*amd64)?)");
  return text.size() < 100 && version.match_whole(text).has_value();
}

std::string stored_kernel_name(std::string name) {
  if (const size_t end = name.find_first_of("@+"); name.substr(0, end) == "patched")
    return name.replace(0, end, "stock");
  if (SourceAndAdditions parts = SourceAndAdditions::split(name); !parts.additions.empty()) {
    parts.source = KernelRef(parts.source).name();
    return parts.joined();
  }
  // This runs for each case before main() starts, so the usual names must not need a regular expression.
  if (!contains(name, ".") || name.size() > 100) return name;
  static const Pattern spelling(R"((?:linux-image-|v|[0-9]+\.[0-9]+@)?(.*?)(-unsigned)?)");
  const auto match = spelling.match_whole(name);
  return match && is_debian_kernel_version(match->groups[1]) ? KernelRef::debian(match->groups[1]).name()
                                                             : name;
}

}  // namespace

KernelRef::KernelRef(std::string name) : name_(stored_kernel_name(std::move(name))) {}

KernelRef KernelRef::for_files(bool is_source, const std::string& file_name, const std::string& hash) {
  static const Pattern essence(R"((?:linux-[a-z]+-|vmlinuz-)?(.*?)(_[0-9].*deb|\.(deb|rpm|tar.*))?)");
  const auto match = essence.match_whole(file_name);
  std::string label = (match ? match->groups[1] : file_name).substr(0, 32);
  std::ranges::replace_if(
      label, [](unsigned char c) { return std::isalnum(c) == 0 && c != '.'; }, '-');
  return KernelRef(fmt::format("{}-{}-{:.6}", is_source ? "tree" : "binary", label, hash));
}

KernelRef KernelRef::debian(const std::string& version) {
  return KernelRef(version == kDefaultDebianVersion ? "debian" : "debian-" + version);
}

KernelRef KernelRef::for_bisection(pid_t pid, const std::string& step) {
  return KernelRef(fmt::format("bisect-{}-{}", pid, step));
}

fs::path KernelRef::links_dir(const fs::path& repository) {
  return repository / "build/kernel";
}

bool KernelRef::is_well_formed() const {
  const auto is_allowed = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || contains("-._+~@", {&c, 1});
  };
  return std::ranges::count(name_, '@') <= 1 && !name_.ends_with('@') &&
         std::ranges::all_of(name_, is_allowed);
}

KernelRef KernelRef::base() const {
  return KernelRef(name_.substr(0, name_.find('@')));
}

bool KernelRef::has_variant() const {
  return contains(name_, "@");
}

std::string KernelRef::variant() const {
  return has_variant() ? name_.substr(name_.find('@') + 1) : "";
}

bool KernelRef::is_relative() const {
  return name_.starts_with('@');
}

bool KernelRef::has_debian_version_suffix() const {
  return name_.starts_with("debian-");
}

std::string KernelRef::debian_version() const {
  if (name_ == "debian") return kDefaultDebianVersion;
  if (has_additions(*this)) return "";
  const std::string version = name_.substr(name_.find('-') + 1);
  return has_debian_version_suffix() && is_debian_kernel_version(version) ? version : "";
}

bool KernelRef::is_flavour() const {
  constexpr std::array<std::string_view, 5> kFlavours{"stock", "lab", "debug", "kasan", "gcov"};
  return std::ranges::count(kFlavours, name_) > 0 ||
         (name_.starts_with("custom") && is_custom() && !has_variant() && !has_additions(*this));
}

bool KernelRef::is_from_files() const {
  return name_.starts_with("tree-") || name_.starts_with("binary-");
}

bool KernelRef::is_binary() const {
  return is_debian() || (name_.starts_with("binary-") && !has_additions(base()));
}

bool KernelRef::is_external() const {
  return !has_variant() && (without_additions(*this).is_debian() || is_from_files());
}

bool KernelRef::is_custom() const {
  static const Pattern custom("custom(-[0-9a-f]+)?([@+].*)?");
  return custom.match_whole(name_).has_value();
}

std::optional<pid_t> KernelRef::bisection_pid() const {
  static const Pattern of_bisection("bisect-([0-9]{1,9})-.*");
  const auto match = of_bisection.match_whole(name_);
  return match ? parse_number<pid_t>(match->groups[1]) : std::nullopt;
}

KernelRef KernelRef::with_variant(const std::string& variant) const {
  return KernelRef(name_ + "@" + variant);
}

KernelRef KernelRef::with_base(const std::string& flavour) const {
  return has_variant() ? KernelRef(flavour).with_variant(variant()) : KernelRef(flavour);
}

KernelRef KernelRef::resolved_for(const KernelRef& case_kernel) const {
  if (!is_relative()) return *this;
  if (case_kernel.is_external() && variant() == "none" &&
      !adds_patches(SourceAndAdditions::split(case_kernel.name()).additions))
    return case_kernel;
  // A binary kernel has no variants of its own.
  return with_base(case_kernel.is_binary() ? "stock" : case_kernel.name());
}

KernelRef KernelRef::with_prefixes() const {
  return KernelRef(name_ + "-prefixes");
}

KernelRef KernelRef::with_probes() const {
  return KernelRef(name_ + "-probes");
}

KernelRef KernelRef::for_bug(const std::string& bug_id, bool bad) const {
  return KernelRef(fmt::format("{}-bug-{}-{}", name_, bug_id, bad ? "bad" : "good"));
}

}  // namespace o2lab
