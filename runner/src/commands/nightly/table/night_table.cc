// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/table/night_table.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/shell_words.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "commands/nightly/night.h"
#include "commands/nightly/table/night_kinds.h"
#include "commands/nightly/table/row_additions.h"
#include "commands/nightly/table/table_columns.h"
#include "kernel/build_request.h"
#include "kernel/kernel_argument.h"
#include "kernel/kernel_request.h"

namespace o2lab {

namespace {

/// Returns a row with the kernel and the variables that every row starts with.
Configuration row_defaults(const NightOptions& options) {
  KernelRequest request = kernel_request();
  if (!options.git.empty())
    request.source = options.dir / "linux";
  else if (fs::exists(request.source))
    request.source = fs::canonical(request.source);
  else if (request.source.empty())
    request.source = std::string(kDefaultDebianVersion) + "@latest";
  std::string kernel = options.kernel.empty() ? request.implied_flavour() : options.kernel;
  if (fs::exists(kernel) && (contains(kernel, "/") || !source_of_kernel_argument(kernel).path.empty()))
    kernel = fs::canonical(kernel);
  Configuration out;
  out.builds = {kernel};
  out.variables = request.build_variables();
  if (const std::string release = build_variable("RELEASE"); !release.empty())
    out.variables["RELEASE"] = release;
  return out;
}

/// With KERNEL=TREE, flavours such as kasan are built from that tree too, without the lab's patches.
void use_tree_of_kernel(Configuration& row, const NightOptions& options) {
  const KernelSource tree = source_of_kernel_argument(options.kernel);
  const auto needs_debian = [](const std::string& build) {
    return KernelRef(build).base().name() == "stock" || is_debian_name(build);
  };
  if (tree.path.empty() || row.has_own_source ||
      KernelRequest::from_variables(row.variables).has_own_source() ||
      std::ranges::any_of(row.builds, needs_debian))
    return;
  row.variables["KERNEL_SRC"] = tree.path;
  row.variables.emplace("SERIES", "none");
  // The base is built from a copy of the tree, and needs the same name.
  if (!options.base.empty() && !tree.is_built && source_of_kernel_argument(row.kernel()).path == tree.path)
    row.builds.at(0) = "lab";
}

bool has_changing_name(const KernelRef& kernel) {
  return kernel.is_from_files() || kernel.has_debian_version_suffix();
}

/// The name of a row selects its history, so it must not change with the path or version of the kernel under
/// test. Such a leg keeps the name that it had in its first night.
std::string name_of_leg(const NightOptions& options, const std::string& kernel,
                        const std::string& selection) {
  const auto label_of_kernel = [](const std::string& text) {
    return contains(text, "/") ? resolve_kernel_argument(text).name() : text;
  };
  const std::string suffix = "-" + selection;
  std::string name = label_of_kernel(kernel) + suffix;
  if (!has_changing_name(KernelRef(label_of_kernel(kernel))) ||
      (kernel != options.kernel && !contains(kernel, "/")))
    return name;
  if (fs::exists(options.dir / "history" / name / "history.db")) return name;
  std::set<std::string> taken;
  for (const std::string& leg : split_words(options.legs)) {
    const std::string other = leg.substr(0, leg.find(':'));
    if (other == kernel) continue;
    if (contains(other, "/") || other == options.kernel) return name;  // either leg may be the successor
    taken.insert(other);
  }
  fs::file_time_type newest = fs::file_time_type::min();
  for (const fs::path& dir : entries_matching(options.dir / "history", "*" + suffix)) {
    const std::string stored = dir.filename(), label = stored.substr(0, stored.size() - suffix.size());
    std::error_code missing;
    const fs::file_time_type written = fs::last_write_time(dir / "history.db", missing);
    if (written <= newest || taken.contains(label) || !has_changing_name(KernelRef(label))) continue;
    newest = written;
    name = stored;
  }
  return name;
}

std::string table_of_legs(const NightOptions& options) {
  std::string out;
  for (const std::string& leg : split_words(options.legs)) {
    const size_t colon = leg.find(':');
    const std::string kernel = leg.substr(0, colon),
                      selection = colon == std::string::npos ? "all" : leg.substr(colon + 1);
    out += fmt::format("{0} | cases | {2} | | --selection {1} --topology {3} {4}\n",
                       name_of_leg(options, kernel, selection), selection, shell_quoted(kernel),
                       selection == "nightly" ? "kernel-defaults" : "short", shell_line(options.patterns));
  }
  return out;
}

Configuration parse_row(const std::string& line, const std::string& place, Configuration row) try {
  static const Pattern name("[A-Za-z0-9][A-Za-z0-9.@_+-]*"), assignment("([A-Za-z_][A-Za-z0-9_]*)=(.*)");
  const std::vector<std::vector<std::string>> columns = split_table_columns(line, place);
  if (columns.size() != 5 && columns.size() != 6)
    fail(ErrorKind::input, "{}: a row needs five columns: name | kind | builds | variables | options", place);
  row.name = fmt::to_string(fmt::join(columns[0], " "));
  row.kind = fmt::to_string(fmt::join(columns[1], " "));
  if (!name.match_whole(row.name))
    fail(ErrorKind::input, "{}: \"{}\": a name consists of letters, digits and .@_+-", place, row.name);
  if (const std::string error = item_kind_error(row.kind); !error.empty())
    fail(ErrorKind::input, "{}: {}", place, error);
  const std::string default_kernel = std::exchange(row.builds, columns[2]).at(0);
  if (row.builds.empty() || row.kernel().empty() || contains(row.kernel(), ":"))
    fail(ErrorKind::input, "{}: the column builds must start with a kernel", place);
  constexpr std::string_view kPlaceholder = "KERNEL";
  for (std::string& word : row.builds) {
    if (word.starts_with(kPlaceholder)) word.replace(0, kPlaceholder.size(), default_kernel);
    if (word == "patched") word = "stock";
  }
  for (const std::string& word : columns[3]) {
    const std::optional<Pattern::Match> match = assignment.match_whole(word);
    if (!match) fail(ErrorKind::input, "{}: {}: write a variable as NAME=VALUE", place, word);
    row.variables[match->groups[1]] = match->groups[2];
    row.has_own_source = row.has_own_source || match->groups[1] == "KERNEL_SRC";
  }
  row.options = columns[4];
  if (columns.size() == 6) row.paths = columns[5];
  return row;
} catch (const TextTooLongToMatch& error) {
  fail(ErrorKind::input, "{}: {}", place, error.what());
}

bool lists_file(const Configuration& row, const std::string& file) {
  return std::ranges::any_of(row.paths, [&](const std::string& path) {
    return wildcard_matches(path, file) || file.starts_with(trimmed(path, "/") + "/");
  });
}

}  // namespace

std::vector<Configuration> read_night_table(const NightOptions& options) {
  const bool has_legs = options.table.empty() && !options.legs.empty();
  std::string file = has_legs ? "LEGS" : options.table;
  if (file.empty()) file = repository_root() / "lab/nightly/configurations";
  const Configuration defaults = row_defaults(options);
  std::vector<Configuration> out;
  int number = 0;
  for (const std::string& line : has_legs ? split_lines(table_of_legs(options)) : read_typed_lines(file)) {
    const std::string place = fmt::format("{}:{}", file, ++number);
    if (trimmed(line).empty() || trimmed(line).starts_with('#')) continue;
    Configuration row = parse_row(line, place, defaults);
    use_tree_of_kernel(row, options);
    if (std::ranges::count(out, row.name, &Configuration::name) > 0) {
      if (has_legs) continue;
      fail(ErrorKind::input, "{}: {}: an earlier row has this name", place, row.name);
    }
    if (item_kind_of(row).needs_checkout && is_installed()) {
      if (options.table.empty()) continue;
      fail(ErrorKind::input, "{}: the kind {} tests o2lab itself: run it in a checkout", place, row.kind);
    }
    row.is_main = out.empty();
    try {
      if (!apply_additions(row, options.additions)) {
        fmt::print("== {}: omitted, because the lab has no source for {}\n", row.name, row.kernel());
        continue;
      }
    } catch (const Error& error) {
      fail(error.kind(), "{}: {}", place, error.what());
    }
    out.push_back(std::move(row));
  }
  if (out.empty()) fail(ErrorKind::input, "{}: has no configuration", file);
  std::vector<std::string> names;
  for (const Configuration& row : out) names.push_back(row.name);
  for (const std::string& name : options.only)
    if (std::ranges::count(names, name) == 0)
      fail(ErrorKind::input, "--only {}: no such configuration: there are {}", name, fmt::join(names, " "));
  return out;
}

std::vector<Configuration> rows_concerned_by(const std::vector<Configuration>& table,
                                             const std::vector<std::string>& changed_files) {
  std::vector<Configuration> out;
  for (const Configuration& row : table) {
    const auto concerns_row = [&](const std::string& file) {
      return lists_file(row, file) ||
             std::ranges::none_of(table, [&](const Configuration& other) { return lists_file(other, file); });
    };
    if (!row.has_own_source &&
        (row.paths.empty() || changed_files.empty() || std::ranges::any_of(changed_files, concerns_row)))
      out.push_back(row);
  }
  if (!out.empty()) out.front().is_main = true;
  return out;
}

std::vector<std::string> unused_variable_warnings_of(const Configuration& row) try {
  return KernelRequest::from_variables(row.variables)
      .unused_variable_warnings(repository_root(), {resolve_kernel_argument(row.kernel()).name()});
} catch (const Error&) {
  return {};  // the build reports a missing file
}

bool item_matches(const std::string& pattern, const std::string& item) {
  return wildcard_matches(pattern, item) || wildcard_matches(pattern + ".*", item) ||
         wildcard_matches(pattern + "/*", item);
}

}  // namespace o2lab
