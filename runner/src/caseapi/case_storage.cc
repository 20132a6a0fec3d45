// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_storage.h"

#include <algorithm>

#include "base/error.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "storage/storage.h"

namespace o2lab {

namespace {

/// Returns why the case has no variant on this set-up, or an empty string if it has one.
std::string storage_variant_error(const CaseSpec& spec, const std::string& storage) {
  if (!spec.storage.empty())
    return spec.storage == storage ? "" : fmt::format("the case requires the storage {}", spec.storage);
  if (spec.excluded_storages.contains(storage))
    return fmt::format("the case cannot run on the storage {}", storage);
  if (spec.nodes == 0 && storage != kPlainStorage) return "the case sets up its own cluster";
  return case_storage_error(spec, storage, spec.format);
}

/// Returns why `pattern`, which matches the case, does not select it on this set-up. A reproducer depends on
/// the storage that its bug was reported for, so only its full name selects it on another one.
std::string selection_error(const RegisteredCase& one, const std::string& storage,
                            const std::string& pattern) {
  const bool is_variant = one.spec.storage.empty() && storage != kPlainStorage;
  if (is_variant && one.spec.reproduces_bug() && pattern.find_first_of("*?") != std::string::npos)
    return "a wildcard does not select the reproducers of bugs on another storage: give their full names";
  return storage_variant_error(one.spec, storage);
}

RegisteredCase storage_variant_of(RegisteredCase one, const std::string& storage) {
  if (!one.spec.storage.empty() || storage == kPlainStorage) return one;
  one.spec.name = with_storage_suffix(one.spec.name, storage);
  one.spec.storage = storage;
  return one;
}

/// Returns the stacks on which --storage `storage` runs cases.
StackChoice stacks_for_storage(StackChoice choice, const std::string& storage) {
  if (const std::string error = storage_name_error(storage); !error.empty())
    fail(ErrorKind::input, "--storage: {}", error);
  const std::string& needed = storage_named(storage).stack;
  if (needed.empty()) return choice;
  if (choice.stacks.empty()) choice.stacks = {needed};
  const std::string first = choice.stacks.front();
  std::erase_if(choice.stacks,
                [&](const std::string& stack) { return !storage_error(storage, stack, "").empty(); });
  if (choice.stacks.empty()) fail(ErrorKind::input, "--storage: {}", storage_error(storage, first, ""));
  return choice;
}

/// Returns the names of the cases that `pattern` selects on these stacks, whatever their storage.
std::vector<std::string> cases_on_stacks(const StackChoice& stacks, const std::string& pattern,
                                         bool nightly) {
  std::vector<std::string> names = select_case_variants(stacks, {pattern}, nightly);
  if (!stacks.stacks.empty() || !stacks.file_systems.empty()) return names;
  names.clear();  // without a choice of stacks, the result is the pattern itself
  bool only_nightly = false;
  for (const RegisteredCase& one : all_cases()) {
    const std::string name = one.full_name();
    if (!wildcard_matches(pattern, name) || contains(name, "/") != contains(pattern, "/")) continue;
    if (nightly || name == pattern || one.spec.selection != Selection::nightly)
      names.push_back(name);
    else
      only_nightly = true;
  }
  if (names.empty())
    fail(ErrorKind::input, "{}: {}", pattern,
         only_nightly ? "only nightly cases match: add --selection all"
                      : "no case has that name: `o2lab list` shows all case names");
  return names;
}

/// Registers the variants that a pattern such as Fencing.*/multipath selects.
void register_storage_variants_matching(const std::string& pattern) {
  const StorageVariantName split = split_storage_suffix(pattern);
  if (split.storage.empty()) return;
  select_case_variants({}, {split.case_name}, true);
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): registering changes the original
  const std::vector<RegisteredCase> cases = all_cases();
  for (const RegisteredCase& one : cases)
    if (wildcard_matches(split.case_name, one.full_name()) &&
        contains(one.spec.name, "/") == contains(split.case_name, "/") &&
        selection_error(one, split.storage, split.case_name).empty())
      register_case_if_new(storage_variant_of(one, split.storage));
}

}  // namespace

void apply_storage_defaults(CaseSpec& spec) {
  if (!spec.storage.empty() && spec.stack.empty() && effective_stack(spec) == Topology().stack)
    spec.stack = storage_named(spec.storage).stack;
}

std::string case_storage_error(const CaseSpec& spec, const std::string& storage,
                               const std::string& mkfs_options) {
  if (std::string error = storage_error(storage, effective_stack(spec), mkfs_options); !error.empty())
    return error;
  if (spec.ready == Ready::booted && storage_named(storage).steps != nullptr)
    return fmt::format(
        "the storage {} needs a running cluster stack, which the ready state \"booted\" does not start: use \"configured\"",
        storage);
  return "";
}

std::optional<RegisteredCase> find_storage_variant(const std::string& name) {
  const StorageVariantName split = split_storage_suffix(name);
  if (split.storage.empty() || split.storage == kPlainStorage) return std::nullopt;
  const RegisteredCase* one = find_case(split.case_name);
  if (one == nullptr || !one->spec.storage.empty() ||
      !storage_variant_error(one->spec, split.storage).empty())
    return std::nullopt;
  return storage_variant_of(*one, split.storage);
}

std::vector<std::string> select_storage_variants(const std::vector<std::string>& storages,
                                                 const StackChoice& stacks,
                                                 const std::vector<std::string>& patterns, bool nightly) {
  for (const std::string& pattern : patterns) register_storage_variants_matching(pattern);
  if (storages.empty()) return select_case_variants(stacks, patterns, nightly);
  std::vector<StackChoice> choices;
  for (const std::string& storage : storages) choices.push_back(stacks_for_storage(stacks, storage));
  std::vector<std::string> selected;
  for (const std::string& pattern : patterns.empty() ? std::vector<std::string>{"*"} : patterns) {
    std::string error;
    bool found = false;
    for (size_t i = 0; i < storages.size(); ++i) {
      std::vector<std::string> names;
      try {
        names = cases_on_stacks(choices[i], pattern, nightly);
      } catch (const Error& no_case) {
        error = no_case.what();  // reported only if the pattern selects nothing on the other set-ups either
      }
      for (const std::string& name : names) {
        const RegisteredCase one = *find_case(name);
        if (const std::string reason = selection_error(one, storages[i], pattern); !reason.empty()) {
          error = fmt::format("{}: {}", pattern, reason);
          continue;
        }
        const RegisteredCase variant = storage_variant_of(one, storages[i]);
        register_case_if_new(variant);
        if (std::ranges::count(selected, variant.full_name()) == 0) selected.push_back(variant.full_name());
        found = true;
      }
    }
    if (!found) fail(ErrorKind::input, "{}", error);
  }
  return selected;
}

}  // namespace o2lab
