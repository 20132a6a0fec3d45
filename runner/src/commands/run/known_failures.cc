// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/known_failures.h"

#include <algorithm>
#include <cstdlib>

#include "base/error.h"
#include "kernel/kernel_name.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

std::optional<KernelBuild> kernel_if_built(const fs::path& repository, const std::string& flavour) {
  try {
    return load_kernel(repository, flavour);
  } catch (const Error&) {
    return std::nullopt;
  }
}

std::string package_version_in_images(const fs::path& repository, const std::string& package) {
  for (const char* image : {"default", "stack", "suite"}) {
    if (!image_is_built(repository, image)) continue;
    const nlohmann::json packages =
        load_image(repository, image).info.value("packages", nlohmann::json::object());
    if (packages.contains(package)) return packages.at(package);
  }
  return {};
}

ExpectedFailures load_expected_failures_file(const RunArguments& options) {
  const fs::path& repository = options.run.repository;
  const fs::path file =
      options.expected.empty() ? repository / "cases/expected.toml" : fs::path(options.expected);
  std::error_code error;
  if (options.expected.empty() && !fs::exists(file, error)) return {};
  std::vector<std::string> cases;
  for (const RegisteredCase& one : all_cases()) cases.push_back(one.full_name());
  return {
      file, cases, today(),
      [repository](const std::string& flavour, const std::string& version) {
        return is_since(load_kernel(repository, flavour), version);
      },
      [repository](const std::string& package) { return package_version_in_images(repository, package); }};
}

nlohmann::json kernel_source_info(const KernelBuild& kernel) {
  return kernel.info.value("source", nlohmann::json::object());
}

bool has_bug(const KernelBuild& kernel, const Bug& bug) {
  const nlohmann::json source = kernel_source_info(kernel);
  const bool is_debian = source.value("kind", "") == "debian";
  // `linux_version` is the newest Debian kernel version that has the bug.
  if (is_debian && !bug.linux_version.empty() && is_since(kernel, bug.linux_version) &&
      source.value("base", "") != bug.linux_version)
    return false;
  // Kernels built by earlier o2lab releases have no "missing_fixes" list in build.json. Their "recorded" key
  // holds the Debian version for which all of the lab's fixes were written. An unpatched kernel of exactly
  // that version therefore has every bug.
  if (!kernel.info.contains("missing_fixes"))
    return is_debian && source.value("version", "") == source.value("recorded", "");
  const auto missing = kernel.info.at("missing_fixes").get<std::vector<std::string>>();
  return std::ranges::find_first_of(bug.bad_kernel.omitted_fix_numbers, missing) !=
         bug.bad_kernel.omitted_fix_numbers.end();
}

}  // namespace

ExpectedFailures::UnfixedBugs unfixed_bugs_of(const KernelBuild& kernel, const std::vector<Bug>& bugs) {
  ExpectedFailures::UnfixedBugs out;
  if (!kernel.info.contains("patches") || !kernel.info.at("patches").empty()) return out;
  for (const Bug& bug : bugs) (has_bug(kernel, bug) ? out.present : out.uncertain).push_back(bug);
  return out;
}

bool is_user_supplied_kernel(const KernelBuild& kernel) {
  return kernel_source_info(kernel).value("kind", "") != "debian" ||
         std::ranges::any_of(
             kernel.info.value("patches", nlohmann::json::array()),
             [](const nlohmann::json& patch) { return patch.value("origin", "") == "other"; });
}

ExpectedFailures expected_failures_for_run(const RunArguments& options) {
  ExpectedFailures expected = load_expected_failures_file(options);
  const fs::path& repository = options.run.repository;
  // An unknown kernel name in an expected-failure entry is only a warning, because that kernel may be built
  // on another host.
  for (const auto& [place, name] : expected.kernel_names_by_entry_location())
    if (const std::string error = kernel_name_error(repository, name); !error.empty())
      fmt::print(stderr, "o2lab: warning: {}: this expected-failure entry can never match: kernel {}: {}\n",
                 place, name, error);
  expected.set_kernel_name_matcher([repository](const std::string& name, const std::string& flavour) {
    const std::optional<KernelBuild> kernel = kernel_if_built(repository, flavour);
    return kernel ? refers_to_build(name, *kernel) : name == flavour;
  });
  if (!options.expected.empty()) return expected;
  // The dates in the shipped file remind o2lab's developers. They must not break a user's pinned checkout.
  if (const char* own_ci = std::getenv("O2LAB_CI"); own_ci == nullptr || *own_ci == '\0')
    expected.only_warn_of_expired_entries();
  expected.tolerate_unfixed_bugs([repository](const std::string& flavour) {
    const std::optional<KernelBuild> kernel = kernel_if_built(repository, flavour);
    return kernel ? unfixed_bugs_of(*kernel, bugs_with_known_fix(repository))
                  : ExpectedFailures::UnfixedBugs();
  });
  expected.set_exemption_predicate([repository, named = options.typed_patterns](const CaseResult& result) {
    const std::string name = result.full_name();
    if (std::ranges::none_of(named, [&](const std::string& one) { return is_case_or_variant_of(name, one); }))
      return false;
    const std::optional<KernelBuild> kernel = kernel_if_built(repository, result.flavour);
    return kernel && is_user_supplied_kernel(*kernel);
  });
  return expected;
}

}  // namespace o2lab
