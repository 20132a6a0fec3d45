// SPDX-License-Identifier: GPL-2.0-or-later
// A program of the fuzzer: the format of a volume and the operations that run on it. Any subsequence of a
// program's operations is a valid program, which is what makes programs easy to shrink.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fuzz/operation.h"

namespace o2lab {

struct FuzzVolume {
  std::string file_system = "ocfs2";
  int nodes = 1;  ///< nodes 1 to `nodes` mount the volume
  int64_t block = 4096;
  int64_t cluster = 4096;
  std::vector<std::string> features = {};  ///< for mkfs.ocfs2 --fs-features
  std::vector<std::string> options = {};   ///< mount options

  bool is_ocfs2() const { return file_system == "ocfs2"; }
  /// Returns whether `word` is one of the features or mount options.
  bool has(const std::string& word) const;
  /// Returns whether a sync flushes the disk's write cache. OCFS2 does that only with barrier=1.
  bool has_barriers() const { return !is_ocfs2() || has("barrier=1"); }
  /// Returns the features and options, and "small-blocks", "large-clusters" and "several-nodes" if they
  /// apply.
  std::set<std::string> properties() const;
  bool operator==(const FuzzVolume&) const = default;
};

struct FuzzProgram {
  FuzzVolume volume;
  /// Op::next_program starts again in a new directory of the same volume.
  std::vector<FuzzOperation> operations = {};

  bool contains(Op kind) const;
  /// Returns whether the program uses numbered directories, commits or calls that wait across a death.
  bool is_failover() const;
  bool operator==(const FuzzProgram&) const = default;
};

inline bool is_wrong_time_symptom(std::string_view symptom) {
  return symptom.ends_with("-mtime") || symptom.ends_with("-ctime");
}

/// A difference between a file system and the model, or a failure of the kernel or of fsck.
struct FuzzFinding {
  /// A name without run-specific values, such as "stale-data", "punch-fails-EINVAL" or "fsck-INODE_COUNT".
  std::string symptom;
  std::string detail;
  /// Tells kernel reports with the same title apart: the source line and the callers. Empty if the finding
  /// has nothing that identifies its bug.
  std::string origin = {};

  std::string text() const { return symptom + ": " + detail; }
  /// Returns the directory of the call with which the detail begins, or 0.
  int directory() const;
  /// Returns the file of that call, if it names one.
  std::optional<int> file() const;
  bool is_wrong_time() const { return is_wrong_time_symptom(symptom); }
  /// On OCFS2, these symptoms mean that fsck has not checked the whole volume. Only the detail has the cause.
  bool is_abort_of_fsck() const { return symptom == "fsck-fails" || symptom == "fsck-CHECK_ABORTED"; }
  bool operator==(const FuzzFinding&) const = default;
};

/// Returns a regular expression for the symptoms that one bug tends to cause together: all wrong contents,
/// all wrong times, all hangs, all fsck codes, or one errno from any call.
std::string symptom_family(const std::string& symptom);
inline constexpr const char* kWrongContentsFamily =
    "(stale-data|lost-data|wrong-data|wrong-size|data-in-hole)";

/// Returns a line such as "volume ocfs2 nodes=1 block=1024 cluster=65536 features=metaecc".
std::string text_of(const FuzzVolume& volume);
/// Returns the line of the volume and one line for each operation.
std::string text_of(const FuzzProgram& program);
/// Parses the output of text_of(), with blank lines and # comments. Throws ErrorKind::input with the line.
FuzzProgram parse_fuzz_program(std::string_view text);

/// Returns why the operations cannot be combined, or an empty string.
std::string program_error(const FuzzProgram& program);

/// Splits the operations at each Op::next_program.
std::vector<std::vector<FuzzOperation>> split_into_parts(const std::vector<FuzzOperation>& operations);
/// Appends `part` to `operations`, after an Op::next_program if needed.
void append_part(std::vector<FuzzOperation>& operations, const std::vector<FuzzOperation>& part);

}  // namespace o2lab
