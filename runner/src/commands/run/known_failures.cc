// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/known_failures.h"

#include <algorithm>
#include <cstdlib>

#include "base/error.h"
#include "kernel/kernel_name.h"
#include "report/formats/terminal_text.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

constexpr const char* kShippedExpectedFile = "cases/expected.toml";

std::optional<KernelBuild> kernel_if_built(const fs::path& repository, const std::string& flavour) {
  try {
    return load_kernel(repository, flavour);
  } catch (const Error&) {
    return std::nullopt;
  }
}

ExpectedFailures load_expected_failures_file(const RunArguments& options) {
  const fs::path& repository = options.run.repository;
  const fs::path file =
      options.expected.empty() ? repository / kShippedExpectedFile : fs::path(options.expected);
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

}  // namespace

ExpectedFailures expected_failures_for_run(const RunArguments& options) {
  ExpectedFailures expected = load_expected_failures_file(options);
  const fs::path& repository = options.run.repository;
  // An unknown kernel name in an expected-failure entry is only a warning, because that kernel may be built
  // on another host.
  for (const auto& [place, name] : expected.kernel_names_by_entry_location())
    if (const std::string error = kernel_name_error(repository, name); !error.empty())
      print_remark("warning: {}: this expected-failure entry can never match: kernel {}: {}", place, name,
                   error);
  expected.set_kernel_name_matcher([repository](const std::string& name, const std::string& flavour) {
    const std::optional<KernelBuild> kernel = kernel_if_built(repository, flavour);
    return kernel ? refers_to_build(name, *kernel) : name == flavour;
  });
  std::error_code ignored;
  if (options.expected.empty() || options.known_bugs == "excuse" ||
      fs::equivalent(options.expected, repository / kShippedExpectedFile, ignored))
    expected.excuse_known_bugs([repository, policy = options.run.known_bugs](const std::string& flavour) {
      const std::optional<KernelBuild> kernel = kernel_if_built(repository, flavour);
      return kernel ? bugs_of_kernel(*kernel, repository, policy) : KernelBugs();
    });
  if (!options.expected.empty()) return expected;
  // The dates in the shipped file remind o2lab's developers. They must not break a user's pinned checkout.
  if (const char* own_ci = std::getenv("O2LAB_CI"); own_ci == nullptr || *own_ci == '\0')
    expected.only_warn_of_expired_entries();
  if (options.known_bugs == "excuse") return expected;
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
