// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_additions.h"

#include <algorithm>
#include <array>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/strings.h"
#include "kernel/build_request.h"
#include "kernel/builds.h"
#include "kernel/lockdep_build.h"
#include "kernel/usable_fixes.h"

namespace o2lab {

namespace {

bool is_addition(std::string_view word) {
  constexpr std::array<std::string_view, 4> kAdditions{"fixes", "kasan", "lockdep", "membership"};
  return std::ranges::count(kAdditions, word) > 0;
}

/// Replaces the request for a binary kernel by one that compiles its unpatched source.
BuildVariables request_for_source_of(BuildVariables request) {
  if (request.contains(kKernelFilesVariable))
    return {
        {"KERNEL", "lab"}, {"KERNEL_SRC", source_of_built_tree(request)}, {"SERIES", "none"}, {"FIXES", ""}};
  const KernelRef kernel(request["KERNEL"]);
  if (!kernel.is_debian()) return request;
  const std::string version = kernel.debian_version();
  const bool is_linux_version = std::ranges::count(version, '.') == 1 && !contains(version, "-");
  return {{"KERNEL", "stock"},
          {"KERNEL_SRC", is_linux_version ? version : kernel.name()},
          {"SERIES", "none"},
          {"FIXES", ""}};
}

void add_instrumentation(std::string& flavour, const std::string& addition) {
  const std::string wanted = addition == "lockdep" ? kLockdepFlavour : addition;
  if (flavour != "stock" && flavour != "lab" && flavour != wanted)
    fail(ErrorKind::input, "{} cannot be added to the configuration {}: {}", addition, flavour,
         KernelRef(flavour).is_custom() ? "enable it in KERNEL_CONFIG" : "test them in two runs");
  flavour = wanted;
}

}  // namespace

KernelAdditions parse_additions(const std::string& list, const std::string& origin) {
  std::string words = list;
  std::ranges::replace(words, ',', ' ');
  KernelAdditions out;
  for (const std::string& word : split_words(words)) {
    if (!is_addition(word))
      fail(ErrorKind::input, "{}{}: no such addition: use lockdep, kasan, fixes or membership", origin, word);
    out.insert(word);
  }
  if (out.contains("lockdep") && out.contains("kasan"))
    fail(ErrorKind::input, "{}{}: lockdep and kasan are two configurations: test them in two runs", origin,
         list);
  return out;
}

bool adds_patches(const KernelAdditions& additions) {
  return additions.contains("fixes") || additions.contains("membership");
}

SourceAndAdditions SourceAndAdditions::split(std::string text) {
  KernelAdditions additions;
  for (size_t at = text.rfind('+'); at != std::string::npos && at > 0 && is_addition(text.substr(at + 1));
       at = text.rfind('+')) {
    additions.insert(text.substr(at + 1));
    text.erase(at);
  }
  return {std::move(text), std::move(additions)};
}

std::string SourceAndAdditions::joined() const {
  std::string out = source;
  for (const std::string& addition : additions) out += "+" + addition;
  return out;
}

bool has_additions(const KernelRef& kernel) {
  return !SourceAndAdditions::split(kernel.name()).additions.empty();
}

KernelRef without_additions(const KernelRef& kernel) {
  return KernelRef(SourceAndAdditions::split(kernel.name()).source);
}

BuildVariables request_with(BuildVariables request, const KernelAdditions& additions) {
  request = request_for_source_of(std::move(request));
  // A path in a script stands for the kernel without additions.
  request.erase("ARGUMENTS");
  for (const char* addition : {"lockdep", "kasan"})
    if (additions.contains(addition)) add_instrumentation(request["KERNEL"], addition);
  // The series needs some of the fixes.
  if (adds_patches(additions)) request["FIXES"] = kUsableFixes;
  if (!additions.contains("membership")) return request;
  std::string& series = request["SERIES"];
  if (!series.empty() && series != "none")
    fail(ErrorKind::input, "membership cannot be added to SERIES={}: list both in one series file", series);
  series.clear();
  return request;
}

KernelRef kernel_with(const fs::path& repository, const KernelRef& kernel, KernelAdditions additions) {
  SourceAndAdditions name = SourceAndAdditions::split(kernel.base().name());
  if (std::ranges::includes(name.additions, additions)) return kernel;
  BuildVariables request = effective_variables(repository, kernel.base());
  std::string variant = kernel.variant();
  if (!variant.empty() && adds_patches(additions)) {
    if (variant != "none" && variant != "fixes")
      fail(ErrorKind::input, "patches cannot be added to the variant @{}: omit it", variant);
    variant = additions.contains("membership") || request["SERIES"] == "none" ? "" : "fixes";
    if (!variant.empty() && request["FIXES"].empty()) additions.erase("fixes");
  }
  name.additions.insert(additions.begin(), additions.end());
  const KernelRef base(name.joined());
  KernelRef out = variant.empty() ? base : base.with_variant(variant);
  // A bundle or a remote host has the build, but not the request.
  if (is_copied_build(out.dir(repository))) return out;
  if (requested_variables(repository, without_additions(base)).empty()) {
    const std::string error = flavour_error(repository, name.source);
    fail(ErrorKind::input, "{}",
         error.empty() ? "the source of this build is not recorded: name the source instead" : error);
  }
  request_with(std::move(request), additions);
  return out;
}

}  // namespace o2lab
