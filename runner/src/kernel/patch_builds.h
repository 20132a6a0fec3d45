// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// A patch of the input that is not applied.
struct LeftOutMail {
  std::string subject, message_id;
  std::string reason;  ///< older_version, sent_again, backport, other_patch, duplicate or no_diff
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(LeftOutMail, subject, message_id, reason)

/// What the mails post: about.json of kernel-config/mail.sh.
struct Posting {
  std::string title, message_id;
  int version = 1;
  std::vector<int> older_versions;
  int replies_with_diff = 0;
  std::string missing;               ///< "2-3 of 6"
  std::string posting;               ///< the same for all mails of a series; empty for a single patch
  std::vector<std::string> titles;   ///< of the patches; for a bare diff the name of its file
  std::vector<std::string> remarks;  ///< sentences on what else was left out, replaced or reordered
  std::vector<LeftOutMail> left_out;
  fs::path dir;
};

/// Reads files and folders, and leaves their patches below `into`; `remarks` is told what is left out or
/// missing. Throws an input error with cause and remedy.
Posting read_posting(const fs::path& repository, const std::vector<std::string>& inputs, const fs::path& into,
                     const StopFd& stop, std::FILE* remarks = nullptr);

/// How a series fits a base: applied.json of kernel-config/try.sh.
struct PatchFit {
  std::string outcome = "applies";  ///< or fails, in_already, no_change, needs_whole
  size_t patch = 0;                 ///< the one that fails, from 1
  std::string reason;
  int offset = 0, fuzz = 0;
  bool loose_blanks = false;  ///< it applies only if tabs and blanks count as the same
  std::string made_for;       ///< "localalloc.c (5df34561c551)", if the base has another such file
  std::vector<std::string> paths;
  std::vector<std::string> outside;   ///< paths that are in no module of the cluster
  std::vector<std::string> left_out;  ///< paths that are not compiled
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(PatchFit, outcome, patch, reason, offset, fuzz, loose_blanks, made_for,
                                   paths, outside, left_out)

/// Whether the nodes would boot the same bytes from these two folders of build/kernel.
bool boot_the_same(const fs::path& one, const fs::path& other);

}  // namespace o2lab
