// SPDX-License-Identifier: GPL-2.0-or-later
// What several nodes do to the same files, in turn and at once: after each step every node compares what it
// sees with what must be there, with what it saw earlier still in its memory.
#include <gtest/gtest.h>

#include <deque>
#include <fstream>
#include <mutex>

#include "used_disk.h"

namespace o2lab {
namespace shared_files_cases {

/// Runs `o2work turns` on every node. The seed says what each step does, and so what every file must hold.
class Turns {
 public:
  /// `cluster`: cluster size of the volume in bytes.
  Turns(Lab& lab, int cluster, uint64_t seed) : lab_(lab) {
    for (Node* node : lab.nodes()) {
      Player& player = *players_.emplace_back(std::make_unique<Player>());
      player.name = node->name();
      player.process = node->start(
          fmt::format("exec o2work turns /mnt/turns --node {} --nodes {} --seed {} --unit {} --most {}",
                      node->number(), lab.nodes().size(), seed, cluster, std::max(256 << 10, 4 * cluster)),
          [this, &player](const StampedLine& line) {
            {
              const std::lock_guard lock(mutex_);
              player.answers.push_back(line.text);
            }
            lab_.hub().notify();
          });
      answer(player, "ready");
    }
  }

  /// Ends at the first step after which a node sees something else than what must be there.
  void run(int steps) {
    for (int step = 1; step <= steps && !wrong_; ++step) {
      std::string errors;
      for (const std::string& did : ask(fmt::format("do {}", step), "did ")) {
        errors += fmt::format(" {}", std::atoi(did.c_str()));
        if (did == "0") continue;
        done_.push_back(fmt::format("\n  step {}: {}", step, did));
        log_ << done_.back().substr(3) << std::endl;  // the kernel may end the case at any time
      }
      ask(fmt::format("look {}{}", step, errors), "looked ");
    }
    ask("all", "looked ");
  }

 private:
  struct Player {
    std::string name;
    std::deque<std::string> answers;
    std::unique_ptr<RemoteProcess> process;  // declared last, as its thread uses the members above
  };

  /// Gives all nodes an order at once. Returns what follows `last` in the line that ends each answer.
  std::vector<std::string> ask(const std::string& order, const std::string& last) {
    for (const auto& player : players_) player->process->write(order + "\n");
    std::vector<std::string> out;
    for (const auto& player : players_) out.push_back(answer(*player, last));
    return out;
  }

  /// Reads lines of the node until one begins with `last`. Any other says what is wrong.
  std::string answer(Player& player, const std::string& last) {
    std::string line;
    for (;;) {
      lab_.hub().wait(fmt::format("{} to answer \"{}\"", player.name, last), Deadline::in(120s), [&] {
        const std::lock_guard lock(mutex_);
        if (player.answers.empty()) return Seen{false, "no answer"};
        line = player.answers.front();
        player.answers.pop_front();
        return Seen{true, line};
      });
      if (line.starts_with(last)) return line.substr(last.size());
      lab_.fail_by_data(player.name + " " + line + latest(line));
      wrong_ = true;
    }
  }

  /// The latest steps that changed the file that `line` is about.
  std::string latest(const std::string& line) const {
    const size_t at = line.find("file ");
    const std::string file =
        at == std::string::npos ? "" : line.substr(at, line.find_first_not_of("0123456789", at + 5) - at);
    std::string out;
    int count = 0;
    for (auto one = done_.rbegin(); one != done_.rend() && count < 12; ++one)
      if (one->find(file) != std::string::npos) out = *one + out, ++count;
    return out;
  }

  Lab& lab_;
  bool wrong_ = false;
  std::mutex mutex_;
  std::vector<std::string> done_;
  std::ofstream log_{lab_.cluster().plan().log_dir / "turns.log"};
  std::vector<std::unique_ptr<Player>> players_;
};

void take_turns(Lab& lab, const UsedDisk& disk, int steps, uint64_t seed) {
  mount_used_disk(lab, disk);
  Turns(lab, disk.cluster, seed).run(steps);
}

LAB_CASE(
    SharedFiles, NodesTakeTheSameTurnsEachTime, OnFileSystem("ocfs2"), Until(Ready::o2cb),
    Guards(
        "whatever one node does to a file, its clones, names and attributes, the others see exactly that at once")) {
  // A fixed seed, so that what the quick selection notices does not depend on luck.
  take_turns(lab, {.cluster = 16384}, 300, 1);
}

LAB_CASE(SharedFiles, NodesTakeTurns, OnFileSystem("ocfs2"), Nightly(), Until(Ready::o2cb),
         Guards("nodes see exactly what the others do to files, in steps that differ from run to run")) {
  take_turns(lab, {}, 400, lab.seed());
}

LAB_CASE(
    SharedFiles, NodesTakeTurnsOnLargeClusters, OnFileSystem("ocfs2"), Nightly(), Until(Ready::o2cb),
    Guards(
        "with clusters of 1 MiB, writes and clones of a part leave the rest of the cluster alone and never show old data")) {
  take_turns(lab, {.cluster = 1 << 20, .mount_options = "localalloc=2"}, 100, lab.seed());
}

LAB_CASE(
    SharedFiles, NodesTakeTurnsOnSmallBlocks, OnFileSystem("ocfs2"), Nightly(), Until(Ready::o2cb),
    Guards("nodes see exactly what the others do to files, with blocks of 512 bytes in clusters of 32 KiB")) {
  take_turns(lab, {.block = 512, .cluster = 32768}, 400, lab.seed());
}

LAB_CASE(SharedFiles, NodesTakeTurnsWithChecksums, OnFileSystem("ocfs2"), Nightly(), Until(Ready::o2cb),
         Guards("nodes see exactly what the others do to files, with metaecc and blocks of 1 KiB")) {
  take_turns(lab, {.block = 1024, .features = "refcount,metaecc"}, 400, lab.seed());
}

LAB_CASE(SharedFiles, NodesTakeTurnsWithWriteback, OnFileSystem("ocfs2"), Nightly(), Until(Ready::o2cb),
         Guards("nodes see exactly what the others do to files, with data=writeback and blocks of 2 KiB")) {
  take_turns(lab, {.block = 2048, .cluster = 8192, .mount_options = "data=writeback"}, 400, lab.seed());
}

}  // namespace shared_files_cases
}  // namespace o2lab
