// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/schedule/night_builds.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/files/sha256.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "commands/nightly/investigation/kernel_tree.h"
#include "commands/nightly/schedule/night_cases.h"
#include "commands/nightly/table/night_items.h"
#include "commands/nightly/table/row_additions.h"
#include "kernel/build_error.h"
#include "kernel/build_record.h"
#include "kernel/builds.h"
#include "kernel/kernel_ref.h"
#include "kernel/source_commit.h"
#include "kernel/usable_fixes.h"
#include "report/formats/json.h"

namespace o2lab {

namespace {

void clear_root(const fs::path& root) {
  fs::remove_all(root / "build");
  link_root_to_checkout(root);
}

/// Runs a build whose output is appended to `log`. Takes its error from there if the command could not store
/// one, as on a full disk, or is not o2lab.
ChildResult run_build_command(Night& night, ChildCommand command, const fs::path& log) {
  const size_t earlier_bytes = read_file_or_empty(log).size();
  command.log = log;
  ChildResult result = night.children.run(command);
  if (result.code == 0 || result.error != ExitStatus{result.code}.text()) return result;
  const std::string output = read_file_or_empty(log).erase(0, earlier_bytes), last = last_line(output);
  if (last.starts_with("o2lab: "))
    result.error = last.substr(last.find(' ') + 1);
  else if (!last.empty())
    result.error += " after: " + tool_errors_in(output);
  return result;
}

/// The servers are optional: without them, the cases Servers.* are skipped.
void build_servers(Night& night, const Configuration& row, const fs::path& root, const fs::path& log) {
  const fs::path repository = repository_root();
  if (::geteuid() == 0 && fs::exists(repository / "Makefile")) {
    const ChildResult result = run_build_command(
        night, night.command(row, repository, {"make", "-sC", repository, "servers", "RELEASE="}), log);
    if (result.code != 0) write_lines(night.dir_of(row) / "servers-error", {result.error});
  }
  for (const fs::path& target :
       {repository / "build/servers", repository / "build/packages", fs::path(o2lab_program())})
    if (fs::exists(target)) replace_link(root / "build" / target.filename(), target);
}

/// Links `to` to the builds that the links in `from` name now.
void link_builds(const fs::path& from, const fs::path& to) {
  fs::remove_all(to);
  for (const fs::path& build : entries_matching(from, "*"))
    if (fs::exists(build)) replace_link(to / build.filename(), fs::canonical(build));
}

/// Returns the numbers of the fixes whose loss is a finding. A tree may well conflict with an added fix.
std::vector<std::string> fixes_of_root(const Configuration& row, const fs::path& root) {
  if (is_further_row_with_fixes(row)) return {};
  const BuildRecord record = parse_build_record(parse_json(read_file(root / "build/main-kernel/build.json")));
  std::vector<std::string> fixes = record.present_fixes;
  for (const BuildPatch& patch : record.patches)
    if (patch.origin == "fixes") fixes.push_back(patch.number());
  return fixes;
}

/// The name of a flavour stands for all of the lab's patches, so a build with other patches is described.
std::string name_and_version_of(const Configuration& row, const nlohmann::json& info) {
  const BuildRecord record = parse_build_record(info);
  const auto fixes = row.variables.find("FIXES");
  if (!record.patches.empty() &&
      ((fixes != row.variables.end() && !fixes->second.empty() && fixes->second != "all") ||
       std::ranges::any_of(record.patches,
                           [](const BuildPatch& patch) { return patch.origin == "other"; }))) {
    KernelBuild build;
    build.release = record.release;
    build.info = info;
    return describe(build);
  }
  const bool is_unpatched =
      KernelRef(row.kernel()).is_flavour() && record.lists_patches && record.patches.empty();
  return fmt::format("{}{} {}", kernel_name_for_users(row.kernel()), is_unpatched ? "@none" : "",
                     record.source.version);
}

void record_build(const Night& night, const Configuration& row) {
  const fs::path build = night.root_of(row) / "build", dir = night.dir_of(row);
  link_builds(build / "kernel", dir / "kernels");
  const nlohmann::json info = parse_json(read_file(build / "main-kernel/build.json"));
  const std::string commit = source_commit_of(build / "main-kernel");
  nlohmann::json source{
      {"night", night.name()}, {"commit", commit}, {"fixes", fixes_of_root(row, night.root_of(row))}};
  if (has_usable_fixes(row)) {
    source["left_out_fixes"] = fix_numbers_text(left_out_fixes_of(build / "main-kernel"));
    source["patches_hash"] = sha256_of(verbatim_patches_of(info).dump());
  }
  if (const BuildRecord record = parse_build_record(info); record.source.kind == "debian")
    source["package_version"] = record.source.version;
  write_file(dir / "source.json", pretty_json(source));
  write_lines(dir / "built", {trimmed(fmt::format("{} {:.12}{}", name_and_version_of(row, info), commit,
                                                  commit.ends_with(kDirtySuffix) ? kDirtySuffix : ""))});
}

/// Without a base, every failure is new, so a base that does not build is no problem.
void build_base(Night& night, const Configuration& row, const std::vector<std::string>& cases) {
  // Every failure would be on the base too.
  if (lines_of_file(night.changed_files_file()).empty())
    return write_lines(night.dir_of(row) / "base-error",
                       {"--baseline already contains the tested tree: name a commit before the change"});
  KernelTree tree(night, row);
  tree.check_out(night.base());
  const fs::path root = night.root_of(row, "base"), dir = night.dir_of(row);
  fs::remove_all(dir / "base-kernels");
  const ChildResult result =
      build_in_root(night, row_for_tree(row, tree.dir()), root, cases, dir / "build-base.log");
  if (result.code == 0) {
    link_builds(root / "build/kernel", dir / "base-kernels");
    write_lines(dir / "base-fixes", fixes_of_root(row, root));
  } else {
    write_lines(dir / "base-error", {result.error});
  }
  if (tree.is_fetched()) tree.check_out(lines_of_file(night.dir / "commit").at(0));
}

/// Returns the result of the row's own build, which may have to be repeated with fewer fixes.
ChildResult build_base_with_same_fixes(Night& night, const Configuration& row,
                                       const std::vector<std::string>& cases) {
  const auto left_out_in = [](const fs::path& root) { return left_out_fixes_of(root / "build/main-kernel"); };
  const fs::path root = night.root_of(row);
  ChildResult result;
  build_with_same_fixes(
      left_out_in(root),
      [&](const FixNumbers& fixes) {
        build_base(night, row_without_fixes(row, fix_numbers_text(fixes)), cases);
        return left_out_in(night.root_of(row, "base"));
      },
      [&](const FixNumbers& fixes) {
        result = build_in_root(night, row_without_fixes(row, fix_numbers_text(fixes)), root, cases,
                               night.dir_of(row) / "build.log");
        return result.code == 0 ? left_out_in(root) : FixNumbers();
      });
  return result;
}

}  // namespace

void link_root_to_checkout(const fs::path& root) {
  if (root == repository_root()) return;
  fs::create_directories(root / "build");
  for (const char* part : {"cases", "images", "kernel-config", "lab", "runner"})
    if (std::error_code ignored; fs::read_symlink(root / part, ignored) != repository_root() / part)
      replace_link(root / part, repository_root() / part);
}

bool is_configuration_built(const Night& night, const Configuration& row) {
  // `o2lab run` compares the builds with the plan.
  if (row.is_planned) return true;
  const fs::path build = night.root_of(row) / "build";
  return fs::exists(night.dir_of(row) / "built") && fs::exists(build / "image/default") &&
         (fs::exists(build / "main-kernel") || fs::exists(build / "kernel" / row.kernel()));
}

void fetch_source_of(Night& night, const Configuration& row) {
  KernelTree tree(night, row);
  if (!tree.is_fetched()) return;
  const fs::path file = night.dir / "commit";
  // A commit that does not build is fetched again, because it may have been fixed since.
  if ((row.is_main && night.base().empty()) || !fs::exists(file)) write_lines(file, {tree.fetch_branch()});
  tree.check_out(lines_of_file(file).at(0));
}

std::unique_ptr<TaskLock> hold_tree_at_commit_of_night(Night& night, const Configuration& row) {
  KernelTree tree(night, row);
  // Shards do not bisect, and other hosts read the same tree.
  if (!tree.is_fetched() || night.options.action == "shard") return nullptr;
  auto lock = std::make_unique<TaskLock>(night.children.tasks(), NightResource::builds, night.children.rank);
  for (const std::string& commit : lines_of_file(night.dir / "commit")) tree.check_out(commit);
  return lock;
}

Configuration row_for_tree(Configuration row, const fs::path& tree) {
  const bool is_path = contains(row.kernel(), "/");
  if (!is_path || row.source() == row.kernel()) row.variables["KERNEL_SRC"] = tree;
  if (is_path) row.builds.at(0) = tree;
  return row;
}

ChildResult build_in_root(Night& night, const Configuration& row, const fs::path& root,
                          const std::vector<std::string>& cases, const fs::path& log) {
  clear_root(root);
  const auto build = [&](const std::string& what, std::vector<std::string> arguments) {
    fmt::print("== {}: building {}\n", root.filename().native(), what);
    ChildResult result = run_build_command(night, night.o2lab(row, root, std::move(arguments)), log);
    result.error = fmt::format("cannot build {}: {}", what, result.error);
    return result;
  };
  for (const std::string& word : concatenated({row.builds, {"image:default"}})) {
    if (word == "servers") build_servers(night, row, root, log);
    // Tables of earlier releases list the variants, which are among the builds for the cases.
    if (word == "servers" || word == "variants") continue;
    ChildResult result =
        build(kernel_name_for_users(word),
              {"build", word.starts_with("image:") ? word.substr(word.find(':') + 1) : word});
    if (result.code != 0) return result;
    // The link has another name if the kernel is given as a path or a version. `o2lab build` prints its
    // target.
    if (word == row.kernel()) replace_link(root / "build/main-kernel", last_line(read_file(log)));
  }
  if (cases.empty()) return {};
  return build("what the cases need",
               concatenated({{"run", "--build-only"}, run_arguments_for(night, row, cases)}));
}

ChildResult build_configuration(Night& night, const Configuration& row) {
  const fs::path dir = night.dir_of(row), root = night.root_of(row), log = dir / "build.log";
  for (const char* file : {"build.log", "built", "problem", "compile-error", "git-error", "servers-error",
                           "uses-recorded-version"})
    fs::remove(dir / file);
  const std::vector<std::string> cases =
      row.kind == kCasesKind ? planned_items(night, row) : std::vector<std::string>();
  ChildResult result = build_in_root(night, row, root, cases, log);
  if (result.code != 0 && row.source().ends_with("@latest") && !fs::exists(root / "build/main-kernel") &&
      night.children.has_time()) {
    write_lines(dir / "uses-recorded-version", {result.error});
    result = build_in_root(night, row, root, cases, log);
  }
  KernelTree tree(night, row);
  const std::string git_error = tree.access_error();
  if (!git_error.empty()) write_lines(dir / "git-error", {git_error});
  if (result.code == 0 && !night.base().empty() && (!cases.empty() || item_kind_of(row).needs_base))
    result = build_base_with_same_fixes(night, row, cases);
  if (result.code == 0) {
    record_build(night, row);
    return result;
  }
  fs::remove(dir / "uses-recorded-version");
  if (result.is_compile_error)
    write_lines(dir / "compile-error", {result.error, git_error.empty() ? tree.resolve("HEAD") : ""});
  else if (night.children.has_time())
    write_lines(dir / "problem", {fmt::format("{} (log: {})", result.error, log.native())});
  return result;
}

bool restore_saved_kernels(const Night& night, const Configuration& row, const fs::path& kernels,
                           const fs::path& root) {
  const std::vector<fs::path> saved = entries_matching(kernels, "*");
  if (saved.empty() ||
      !std::ranges::all_of(saved, [](const fs::path& one) { return fs::exists(one / "build.json"); }))
    return false;
  clear_root(root);
  link_builds(kernels, root / "build/kernel");
  link_builds(night.root_of(row) / "build/image", root / "build/image");
  return true;
}

}  // namespace o2lab
