// SPDX-License-Identifier: GPL-2.0-or-later
// The git tree in which a nightly run checks out commits. It is the clone of --git, or a second work tree
// that borrows the objects of the user's tree. The user's tree is never changed.
#pragma once

#include "commands/nightly/investigation/culprit_search.h"
#include "commands/nightly/night.h"

namespace o2lab {

/// The methods throw ErrorKind::environment with the message of git.
class KernelTree : public CommitGraph {
 public:
  KernelTree(Night& night, const Configuration& row);

  const fs::path& dir() const { return dir_; }
  /// True if the row tests the tree of --git.
  bool is_fetched() const { return url_.has_value(); }
  /// Fetches the branch of --git, which may have been rebased, and returns its newest commit.
  std::string fetch_branch();
  /// Returns the hash of a revision of the tested tree, which is fetched if necessary; empty if there is
  /// none.
  std::string resolve(const std::string& revision);
  /// Returns the commit at which the tested tree has forked from `commit`; empty if the tree lacks that
  /// history.
  std::string merge_base_with(const std::string& commit) const;
  /// Returns the message of git if it refuses the tested tree, for example because another user owns it.
  std::string access_error() const;
  void check_out(const std::string& commit);
  std::vector<std::string> changed_files(const std::string& base);

  std::vector<std::string> first_parent_chain(const std::string& good, const std::string& bad) override;
  std::set<std::string> rebased_copies(const std::string& good, const std::string& bad) override;
  std::set<std::string> changed_patches(const std::string& good, const std::string& bad) override;
  std::vector<std::string> parents_of(const std::string& commit) override;
  std::string title_of(const std::string& commit) override;

 private:
  void initialize();
  std::string fetch(const std::string& revision, const std::string& ref);
  void change(const char* purpose, const std::vector<std::string>& arguments);
  /// Returns the lines that git prints. Returns none for the exit code 1, which means "not found", and
  /// if the source is not a git tree.
  std::vector<std::string> query(const std::vector<std::string>& arguments) const;

  Night& night_;
  fs::path source_, dir_;
  std::optional<std::string> url_;
  /// By range, because patch IDs are slow to compute.
  std::map<std::string, std::vector<std::string>> changed_patches_;
};

/// Throws ErrorKind::input if --git would overwrite a directory of the user.
void reject_foreign_tree(const NightOptions& options);

}  // namespace o2lab
