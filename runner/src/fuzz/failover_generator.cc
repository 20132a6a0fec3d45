// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/failover_generator.h"

#include <fmt/format.h>

#include <algorithm>

#include "fuzz/failover_objects.h"

namespace o2lab {

namespace {

/// Returns each master with each set of holders and each access, in random order.
std::vector<FailoverCombination> draw_combinations(FailoverStages& stages) {
  const std::vector<int> victims(stages.plan.victims.begin(), stages.plan.victims.end());
  const bool has_survivors = !stages.survivors.empty();
  std::vector<FailoverCombination> out;
  int writer = static_cast<int>(stages.random.below(kMaxFuzzNodes));
  for (const int master : stages.nodes) {
    std::vector<std::vector<int>> holders;
    for (const int node : stages.nodes) holders.insert(holders.end(), stages.dies(node) ? 2 : 1, {node});
    holders.push_back(stages.nodes);
    if (stages.survivors.size() > 1) holders.push_back(stages.survivors);
    if (has_survivors) holders.push_back({stages.any_of(stages.survivors), stages.any_of(victims)});
    for (const std::vector<int>& one : holders) {
      // An object that no victim masters or holds has little to recover, so one access is enough.
      const bool is_bystander =
          !stages.dies(master) && std::ranges::none_of(one, [&](int node) { return stages.dies(node); });
      const auto only_access = static_cast<FailoverAccess>(has_survivors ? stages.random.below(3) : 0);
      for (const FailoverAccess access : {FailoverAccess::none, FailoverAccess::read, FailoverAccess::write})
        if ((has_survivors && !is_bystander) || access == only_access)
          out.push_back({master, one, access, writer++ % static_cast<int>(stages.users().size())});
    }
  }
  for (int64_t i = std::ssize(out) - 1; i > 0; --i) std::swap(out[i], out[stages.random.below(i + 1)]);
  return out;
}

/// No combination comes twice before all have come.
std::vector<FailoverCombination> draw_combinations(FailoverStages& stages, int count) {
  std::vector<FailoverCombination> out;
  while (std::ssize(out) < count) std::ranges::copy(draw_combinations(stages), std::back_inserter(out));
  out.resize(static_cast<size_t>(count));
  return out;
}

}  // namespace

FailoverStages::FailoverStages(FuzzRandom& source, const FuzzVolume& format, const FailoverPlan& deaths)
    : random(source), volume(format), plan(deaths) {
  for (int i = 0; i < volume.nodes; ++i) {
    nodes.push_back((std::max(plan.first, 1) - 1 + i) % volume.nodes + 1);
    if (!dies(nodes.back())) survivors.push_back(nodes.back());
  }
}

std::vector<int> FailoverStages::writers_of(const FailoverCombination& combination) const {
  std::vector<int> out = users();
  std::rotate(out.begin(), out.begin() + combination.first_writer, out.end());
  out.resize(std::clamp<size_t>(survivors.size(), 1, 2));
  return out;
}

std::vector<int> FailoverStages::rereaders() const {
  return survivors.empty() ? std::vector{nodes.front()} : survivors;
}

void FailoverStages::begin_object(int directory, int file) {
  directory_ = directory;
  file_ = file;
  descriptions_.emplace_back();
}

void FailoverStages::add(int stage, int node, FuzzOperation one) {
  one.node = node;
  if (stage <= wait) descriptions_.back() += fmt::format("{} {}\n", stage, text_of(one));
  one.directory = directory_;
  if (one.has(op_trait::kNamesFile)) one.file += file_;
  if (info_of(one.kind).fields[3] != nullptr) one.byte = 1 + byte_count_++ % (kStaleByte - 1);
  stages_[stage].push_back(one);
}

void FailoverStages::add_new_file(int stage, int node, int file, int64_t size) {
  if (volume.has("usrquota"))
    add(stage, node, {.kind = Op::chown, .file = file, .offset = kFuzzTestUser, .argument = kFuzzTestUser});
  add(stage, node, {.kind = Op::write, .file = file, .length = size});
}

FailoverProgram FailoverStages::finish() {
  for (const int node : plan.victims) {
    stages_[commit].push_back({.node = node, .kind = Op::commit});
    stages_[death].push_back({.node = node,
                              .kind = Op::kill,
                              .argument = plan.at_once ? fuzz_return::kAtOnce : fuzz_return::kWhenUsed,
                              .byte = survivors.empty() ? 0 : plan.first,
                              .concurrent = node != *plan.victims.rbegin()});
  }
  FailoverProgram out{{volume}, static_cast<int>(descriptions_.size())};
  out.combinations = static_cast<int>(std::set(descriptions_.begin(), descriptions_.end()).size());
  for (auto& [stage, operations] : stages_) {
    // Each change of the node costs a round trip to the lab.
    if (stage != death)
      std::ranges::stable_sort(operations, {}, [&](const FuzzOperation& one) {
        return std::ranges::find(nodes, one.node) - nodes.begin();
      });
    std::ranges::copy(operations, std::back_inserter(out.program.operations));
  }
  return out;
}

FuzzVolume draw_failover_volume(FuzzRandom& random, const std::string& file_system, int nodes) {
  FuzzVolume out{.file_system = file_system, .nodes = nodes};
  const auto maybe = [&](std::vector<std::string>& list, int64_t percent, const char* word) {
    if (random.percent(percent)) list.emplace_back(word);
  };
  out.block = random.pick({512, 1024, 4096, 4096, 4096});
  // A read that updates the atime takes the lock exclusively, and so repairs what a recovery has got wrong.
  maybe(out.options, 85, "noatime");
  maybe(out.options, 15, "data=writeback");
  if (!out.is_ocfs2()) {
    maybe(out.options, 30, "rgrplvb");
    return out;
  }
  out.cluster = random.pick({4096, 4096, 4096, 8192, 32768});
  maybe(out.features, 25, "usrquota");
  if (out.has("usrquota"))
    maybe(out.features, 50, "grpquota");
  else
    maybe(out.features, 25, "noinline-data");
  maybe(out.features, 20, "metaecc");
  maybe(out.features, 20, "noindexed-dirs");
  maybe(out.options, 15, "localalloc=0");
  return out;
}

FailoverPlan draw_failover_plan(FuzzRandom& random, const FuzzVolume& volume) {
  FailoverPlan out;
  const auto any_node = [&] { return static_cast<int>(1 + random.below(volume.nodes)); };
  const bool all_die = random.one_in(8);
  const int64_t deaths = all_die ? volume.nodes : 1 + random.below((volume.nodes - 1) / 2);
  while (std::ssize(out.victims) < deaths) out.victims.insert(any_node());
  do out.first = any_node();
  while (!all_die && out.victims.contains(out.first));
  out.victims_return = random.one_in(2);
  out.at_once = !all_die && out.victims_return && random.one_in(2);
  out.files = static_cast<int>(random.pick({16, 24, 32, 48}));
  out.locks = static_cast<int>(random.pick({0, 8, 16}));
  out.directories = static_cast<int>(random.pick({2, 4, 8}));
  return out;
}

FailoverProgram draw_failover_program(FuzzRandom& random, const FuzzVolume& volume,
                                      const FailoverPlan& plan) {
  FailoverStages stages(random, volume, plan);
  int directory = 0;
  const auto add_files = [&](int count, void (*add_one)(FailoverStages&, const FailoverCombination&)) {
    int position = 0;
    for (const FailoverCombination& combination : draw_combinations(stages, count)) {
      const int file = position++ % kFuzzFiles;
      stages.begin_object(file == 0 ? ++directory : directory, file);
      add_one(stages, combination);
    }
  };
  constexpr int kFilesPerLostChange = 16;
  add_files(plan.files, add_failover_file);
  // An flock has its own cluster lock, so it can use the inode of another object, which is the main cost.
  const int last_directory = std::exchange(directory, 0);
  add_files(std::min(plan.locks, plan.files), add_failover_lock);
  directory = last_directory;
  add_files(plan.files / kFilesPerLostChange, add_failover_file_with_lost_change);
  int variant = static_cast<int>(random.below(1000));
  for (const FailoverCombination& combination : draw_combinations(stages, plan.directories)) {
    stages.begin_object(++directory, 0);
    add_failover_directory(stages, combination, variant++);
  }
  return stages.finish();
}

}  // namespace o2lab
