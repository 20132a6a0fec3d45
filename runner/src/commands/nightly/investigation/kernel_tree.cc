// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/investigation/kernel_tree.h"

#include <fmt/ranges.h>

#include "base/error.h"
#include "base/files/sha256.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

constexpr const char* kOwnTreeMarker = ".git/o2lab-nightly";

/// The cause may follow a warning, and the remedy is often in the last line.
std::string git_message_as_line(const std::string& message) {
  return to_truncated_line(fmt::format("{}", fmt::join(split_words(message), " ")), 600);
}

}  // namespace

void reject_foreign_tree(const NightOptions& options) {
  const fs::path tree = options.dir / "linux";
  if (!options.git.empty() && !fs::exists(tree / kOwnTreeMarker) && !entries_matching(tree, "*").empty())
    fail(ErrorKind::input,
         "{}: --git would overwrite this directory, which o2lab did not create: choose another --dir",
         tree.native());
}

KernelTree::KernelTree(Night& night, const Configuration& row) : night_(night), source_(row.source()) {
  const NightOptions& options = night.options;
  if (options.git.empty() || row.has_own_source) {
    if (contains(row.kernel(), "/")) source_ = row.kernel();
    dir_ = options.dir / fmt::format("bisect-{:.8}", sha256_of(source_.native()));
    return;
  }
  source_ = dir_ = options.dir / "linux";
  url_ = options.git.substr(0, options.git.find('#'));
  if (std::error_code ignored; fs::exists(*url_, ignored)) url_ = fs::canonical(*url_);
}

std::vector<std::string> KernelTree::query(const std::vector<std::string>& arguments) const {
  // git would search the parent directories, and find the checkout of o2lab.
  if (source_.empty() || !fs::exists(source_ / (is_fetched() ? ".git/objects" : ".git"))) return {};
  // A warning must not become a part of the result.
  constexpr const char* kShowErrorsOnFailure =
      R"({ errors=$(git "$@" 2>&1 >&3); } 3>&1 || { code=$?; printf %s "$errors"; exit $code; })";
  const ProgramResult result = run_program(
      concatenated(
          {{"sh", "-c", kShowErrorsOnFailure, "git", "--no-optional-locks", "-C", source_}, arguments}),
      Deadline::in_host_time(10min));
  if (!result.status.ok() && result.status.code != 1)
    fail(ErrorKind::environment, "{}: git: {}", source_.native(),
         result.out.empty() ? result.status.text() : git_message_as_line(result.out));
  return split_lines(result.status.ok() ? result.out : "");
}

void KernelTree::change(const char* purpose, const std::vector<std::string>& arguments) {
  const fs::path log = night_.options.dir / "git.log";
  fs::remove(log);
  const ChildResult result = night_.children.run(
      {.argv = concatenated({{"git", "-C", dir_, "-c", "gc.autoDetach=false", "-c",
                              "core.logAllRefUpdates=false", "-c", "init.defaultBranch=main"},
                             arguments}),
       .env = {{"GIT_TERMINAL_PROMPT", "0"}},
       .log = log});
  if (result.code == 0) return;
  const std::string message = git_message_as_line(read_file_or_empty(log));
  fail(ErrorKind::environment, "cannot {}: {}", purpose, message.empty() ? result.error : message);
}

void KernelTree::initialize() {
  write_lines(dir_ / kOwnTreeMarker, {});
  // A git process that was killed leaves these behind. The lock of the night shows that none is running.
  for (const char* part : {".git", ".git/refs"})
    for (const fs::path& lock : entries_matching(dir_ / part, "*.lock")) fs::remove(lock);
  change("create a git tree", {"init", "-q"});
  if (is_fetched()) return;
  for (const std::string& common : query({"rev-parse", "--path-format=absolute", "--git-common-dir"})) {
    write_lines(dir_ / ".git/objects/info/alternates", {common + "/objects"});
    write_lines(dir_ / ".git/shallow", lines_of_file(common + "/shallow"));
  }
}

std::string KernelTree::fetch(const std::string& revision, const std::string& ref) {
  constexpr const char* kPurpose = "fetch the tree of --git";
  const TaskLock lock = night_.children.lock(NightResource::git);
  initialize();
  // git offers the server only the commits that a ref names. Earlier releases have left none.
  for (const std::string& head : query({"rev-parse", "-q", "--verify", "HEAD"}))
    query({"update-ref", "refs/checked-out", head});
  const std::vector<std::string> list_roots{"rev-list", "--max-parents=0", "--all"},
      roots = query(list_roots);
  const std::vector<std::string> rest{"-q", "--no-tags", "--update-shallow",
                                      "--", *url_,       fmt::format("+{}:{}", revision, ref)};
  change(kPurpose, concatenated({{"fetch", roots.empty() ? "--depth=1" : "--force"}, rest}));
  // A merged branch that is older than the first fetch has brought the old history, which the first commit
  // must be connected to. A bisection would otherwise take all of that history for new.
  if (!roots.empty() && fs::exists(dir_ / ".git/shallow") && query(list_roots) != roots)
    change(kPurpose, concatenated({{"fetch", "--unshallow"}, rest}));
  return query({"rev-parse", ref + "^{commit}"}).at(0);
}

std::string KernelTree::fetch_branch() {
  const std::string& git = night_.options.git;
  const std::string branch =
      contains(git, "#") && !git.ends_with('#') ? git.substr(git.find('#') + 1) : "HEAD";
  fmt::print("== fetching {}\n", branch);
  // The refs keep the commits of a branch that is rebased, for bisections and for the commands in old
  // reports.
  constexpr size_t kMaxRefs = 60;
  const std::vector<std::string> refs = query({"for-each-ref", "--format=%(refname)", "refs/nights"});
  for (size_t i = 0; i + kMaxRefs < refs.size(); ++i) query({"update-ref", "-d", refs[i]});
  return fetch(branch, "refs/nights/" + compact_utc_time(Clock::now()));
}

std::string KernelTree::resolve(const std::string& revision) {
  const std::vector<std::string> found =
      query({"rev-parse", "-q", "--verify", "--end-of-options", revision + "^{commit}"});
  if (!found.empty()) return found.front();
  return is_fetched() ? fetch(revision, fmt::format("refs/nights/{}-{:.8}", compact_utc_time(Clock::now()),
                                                    sha256_of(revision)))
                      : "";
}

std::string KernelTree::merge_base_with(const std::string& commit) const {
  const std::vector<std::string> found = query({"merge-base", commit, "HEAD"});
  return found.empty() ? "" : found.front();
}

std::string KernelTree::access_error() const try {
  query({"status", "--porcelain", "--untracked-files=no"});
  return "";
} catch (const Error& error) {
  return error.what();
}

void KernelTree::check_out(const std::string& commit) {
  const TaskLock lock = night_.children.lock(NightResource::git);
  initialize();
  change("check out a commit", {"checkout", "-q", "--force", "--detach", commit});
}

std::vector<std::string> KernelTree::changed_files(const std::string& base) {
  // Without a refresh of the user's index, --name-only would also list files that were only touched.
  std::vector<std::string> files =
      query({"-c", "diff.autoRefreshIndex=false", "diff", "--numstat", "--no-renames", base, "--"});
  for (std::string& line : files) line.erase(0, line.rfind('\t') + 1);
  return files;
}

std::vector<std::string> KernelTree::first_parent_chain(const std::string& good, const std::string& bad) {
  if (resolve(good).empty() || resolve(bad).empty()) return {};
  std::vector<std::string> chain = query({"rev-list", "--first-parent", "--reverse", bad, "^" + good});
  if (chain.empty()) return chain;
  if (const std::vector<std::string> parents = parents_of(chain.front()); !parents.empty())
    chain.insert(chain.begin(), parents.front());
  return chain;
}

std::set<std::string> KernelTree::rebased_copies(const std::string& good, const std::string& bad) {
  // The author and the subject survive the resolution of a conflict, unlike the patch ID.
  const auto commits_in = [&](const std::string& from, const std::string& to) {
    return query({"log", "--no-show-signature", "--no-merges", "--topo-order", "--reverse",
                  "--format=%H %ae %s", from + ".." + to, "--"});
  };
  std::multiset<std::string> originals;
  for (const std::string& line : commits_in(bad, good)) originals.insert(line.substr(line.find(' ')));
  if (originals.empty()) return {};
  std::set<std::string> out;
  for (const std::string& line : commits_in(good, bad))
    if (originals.extract(line.substr(line.find(' ')))) out.insert(line.substr(0, line.find(' ')));
  return out;
}

std::set<std::string> KernelTree::changed_patches(const std::string& good, const std::string& bad) {
  const std::string range = good + "..." + bad;
  if (!changed_patches_.contains(range))
    changed_patches_.emplace(
        range, query({"rev-list", "--cherry-pick", "--right-only", "--no-merges", range, "--"}));
  const std::vector<std::string>& commits = changed_patches_.at(range);
  return {commits.begin(), commits.end()};
}

std::vector<std::string> KernelTree::parents_of(const std::string& commit) {
  return query({"rev-parse", commit + "^@"});
}

std::string KernelTree::title_of(const std::string& commit) {
  const std::vector<std::string> lines = query({"log", "-1", "--no-show-signature", "--format=%s", commit});
  return fmt::format("{:.12}{}", commit, lines.empty() ? "" : " (\"" + lines.front() + "\")");
}

}  // namespace o2lab
