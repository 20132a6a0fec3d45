// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/with_option.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/option_words.h"
#include "cli/baseline_option.h"
#include "cli/command.h"
#include "kernel/build_request.h"
#include "kernel/kernel_argument.h"

namespace o2lab {

namespace {

/// Some cases ask for the kernel debug by that name, so it is preferred to an equal patched+lockdep.
KernelRef equal_flavour_or(const KernelRef& kernel) {
  const SourceAndAdditions name = SourceAndAdditions::split(kernel.base().name());
  if (!KernelRef(name.source).is_flavour() || adds_patches(name.additions)) return kernel;
  BuildVariables request = effective_variables(repository_root(), kernel.base());
  const std::string flavour = request["KERNEL"];
  return effective_variables(repository_root(), KernelRef(flavour)) == request ? kernel.with_base(flavour)
                                                                               : kernel;
}

}  // namespace

KernelAdditions add_with_option(Args& args, std::set<std::string> overriding_options) {
  args.add_callback<std::string>(
          "--with", [](const std::string&) {}, fmt::format("{}. Variable: WITH", kWithOptionHelp))
      .shows_type("LIST");
  const std::vector<std::string>& words = args.arguments();
  if (const std::optional<std::string> list = option_value(words, "--with"))
    return parse_additions(*list, "--with ");
  overriding_options.insert({"--plan", "--resume", "--lab", "--help", "-h"});
  const auto overrides = [&](const std::string& word) {
    return overriding_options.contains(word.substr(0, word.find('=')));
  };
  if (args.command_line().resumed || std::any_of(words.begin(), std::ranges::find(words, "--"), overrides))
    return {};
  return parse_additions(build_variable(kAdditionsVariable), "WITH=");
}

void add_with_option_to_kernel(Args& args, const std::string& default_kernel,
                               std::set<std::string> overriding_options, bool baseline_is_flag) {
  const KernelAdditions additions = add_with_option(args, std::move(overriding_options));
  if (additions.empty()) return;
  std::vector<std::string>&words = args.arguments(), &stored = args.command_line().args;
  const std::string kernel =
      kernel_argument_with(take_option(words, "--kernel").value_or(default_kernel), additions);
  words.insert(words.begin() + 1, {"--kernel", kernel});
  replace_option(stored, "--kernel", kernel);
  replace_option(stored, "--with", "");
  if (baseline_is_flag) return;
  // Otherwise a comparison of two sources would measure the additions.
  if (const std::string other = option_value(words, "--baseline").value_or("none");
      other != "none" && baseline_kind_in(words) == BaselineKind::kernel)
    for (std::vector<std::string>* line : {&words, &stored})
      replace_option(*line, "--baseline", kernel_argument_with(other, additions));
}

std::string kernel_argument_with(const std::string& text, const KernelAdditions& additions) try {
  if (additions.empty()) return text;
  const KernelRef given = resolve_kernel_argument(text);
  const KernelRef kernel = kernel_with(repository_root(), given, additions);
  if (kernel == given) return text;
  if (!kernel.is_from_files() || kernel.has_variant())
    return kernel_name_for_users(equal_flavour_or(kernel).name());
  // Unlike its name, the path of a tree also works in another checkout.
  SourceAndAdditions out = SourceAndAdditions::split(text);
  out.additions.insert(additions.begin(), additions.end());
  return out.joined();
} catch (const Error& error) {
  fail(error.kind(), "{} with {}: {}", kernel_name_for_users(text), fmt::join(additions, ","), error.what());
}

}  // namespace o2lab
