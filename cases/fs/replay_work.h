// SPDX-License-Identifier: GPL-2.0-or-later
// Counts the blocks that the replay of a journal writes. Without such blocks, a failover would pass with any
// defect in the replay.
#pragma once

#include "base/process/process.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "caseapi/lab.h"
#include "disk/debugfs_command.h"

namespace o2lab {

/// Returns the number of blocks that the dead node has journaled since its last checkpoint. Call it before
/// the replay.
inline int64_t count_blocks_in_ocfs2_journal(const fs::path& image, int node_number) {
  static const Pattern start(R"(First Commit ID: (\d+) +Start Log Blknum: (\d+))"),
      sequence(R"(^\s*Seq: (\d+))"), tag(R"(^\s*\d+\. (\d+) )");
  const auto debugfs = [&](const std::string& request, const Pattern& wanted) {
    const std::string out =
        run_program(debugfs_command(image, fmt::format(R"(debugfs.ocfs2 -n -R '{}' "$0")", request)),
                    Deadline::in_host_time(60s))
            .out;
    const auto match = wanted.find_first(out);
    if (!match)
      fail(ErrorKind::infra,
           "cannot find the journal of the node with the number {}: debugfs.ocfs2 answers \"{}\" with: {}",
           node_number, request, shorten_to_end(out));
    return std::pair(out, match->groups);
  };
  const std::string slot =
      debugfs("slotmap", Pattern(fmt::format(R"(\n[ \t]*(\d+)[ \t]+{}\n)", node_number))).second[1];
  const auto [dump, superblock] = debugfs("logdump " + slot, start);
  if (superblock[2] == "0") return 0;
  std::set<std::string> blocks;
  int64_t transaction = 0;
  for (const std::string& line : split_lines(dump)) {
    if (const auto match = sequence.find_first(line)) transaction = std::stoll(match->groups[1]);
    // The dump also has the transactions before the checkpoint.
    if (const auto match = tag.find_first(line); match && transaction >= std::stoll(superblock[1]))
      blocks.insert(match->groups[1]);
  }
  return std::ssize(blocks);
}

/// Returns the number of blocks that GFS2 has reported as replayed so far.
inline int64_t count_replayed_gfs2_blocks(Lab& lab) {
  static const Pattern report(R"(Replayed (\d+) of \d+ blocks)");
  int64_t blocks = 0;
  for (const Event& event : lab.events().since(0, line_of(0, "Replayed ")))
    if (const auto match = report.find_first(event.fields.value("text", "")))
      blocks += std::stoll(match->groups[1]);
  return blocks;
}

}  // namespace o2lab
