// SPDX-License-Identifier: GPL-2.0-or-later
// Lets a case create a user-mode heartbeat region and edit its members, one system call at a time.
#pragma once

#include <string>

#include "cluster/topology.h"
#include "stack/config_calls.h"

namespace o2lab {

/// A user-mode heartbeat region on one node: a configfs directory whose symlinks are the members. ConfigCalls
/// describes the return values.
class UserRegion {
 public:
  UserRegion(ConfigCalls calls, const Topology& topology, const std::string& name);

  /// Return the paths of the region and of a link in it.
  const std::string& dir() const { return dir_; }
  std::string path(const std::string& link) const { return dir_ + "/" + link; }

  std::string make() { return calls_.mkdir(dir_); }
  std::string remove() { return calls_.rmdir(dir_); }
  /// Creates a link to node `number`. The link is named `as`, or nodeN if `as` is empty.
  std::string link(int number, const std::string& as = "");
  /// Creates a symlink named `as` in the region's directory that points to an arbitrary `target`.
  std::string link_path(const std::string& target, const std::string& as) {
    return calls_.ln(target, path(as));
  }
  std::string unlink(int number) { return unlink(fmt::format("node{}", number)); }
  std::string unlink(const std::string& link) { return calls_.rm(path(link)); }
  /// Returns the sorted names of the links as one line.
  std::string links() { return calls_.list(dir_); }

 private:
  ConfigCalls calls_;
  std::string cluster_;
  std::string dir_;
};

}  // namespace o2lab
