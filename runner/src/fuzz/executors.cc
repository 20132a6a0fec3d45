// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/executors.h"

namespace o2lab {

namespace {

/// A call hangs if no call returns for this long, in addition to the time that a recovery may take.
constexpr Duration kHangTimeout = 40s;
/// Calls that have not returned after this time are taken to wait for a held write.
constexpr Duration kMaxHoldTime = 400ms;

Undo hold_writes(DiskPath& path, uint64_t offset = 0, uint64_t length = 0) {
  const int rule =
      path.set({.reads = false, .offset = offset, .length = length}, length == 0 ? "all" : "one request");
  return Undo([&path, rule] { path.clear(rule); });
}

}  // namespace

struct FuzzExecutors::Executor {
  FuzzResultParser parser;
  std::deque<FuzzCallResult> results;
  size_t expected = 0;                     ///< the number of calls of the current batch
  std::unique_ptr<RemoteProcess> process;  // declared last, because its thread uses the members above
};

FuzzExecutors::FuzzExecutors(Lab& lab, int volume) : lab_(lab), volume_(volume) {}
FuzzExecutors::~FuzzExecutors() = default;

void FuzzExecutors::drop(int node) {
  executors_.erase(node);
}

FuzzExecutors::Executor& FuzzExecutors::executor_of(int node) {
  if (const auto found = executors_.find(node); found != executors_.end()) return *found->second;
  auto executor = std::make_unique<Executor>();
  // After each umount, OCFS2 runs the program in hb_ctl_path to stop a heartbeat, which the fuzzer's own disk
  // does not have.
  const std::string setup =
      fmt::format("[ ! -e {0} ] || echo /bin/true >{0}", "/proc/sys/fs/ocfs2/nm/hb_ctl_path");
  executor->process = lab_.node(node).start(
      fmt::format("mkdir -p {0}; {1}; exec o2work calls {0}", o2cb_script::mount_point(volume_),
                  volume_ == kFuzzDisk ? setup : ":"),
      [this, &state = *executor](const StampedLine& line) {
        std::optional<FuzzCallResult> result = state.parser.feed(line.text);
        std::unique_lock lock(mutex_);
        if (result) state.results.push_back(std::move(*result));
        const bool is_done = state.results.size() == state.expected;
        lock.unlock();
        if (is_done) lab_.hub().notify();
      });
  return *(executors_[node] = std::move(executor));
}

void FuzzExecutors::send(std::span<const FuzzCall> batch) {
  std::map<int, std::string> input;
  for (const FuzzCall& call : batch) {
    Executor& executor = executor_of(call.operation.node);
    input[call.operation.node] += executor_line(call);
    const std::lock_guard lock(mutex_);
    ++executor.expected;
  }
  for (const auto& [node, lines] : input) executor_of(node).process->write(lines);
}

size_t FuzzExecutors::missing_results() {
  size_t missing = 0;
  for (const auto& [node, executor] : executors_) {
    if (!executor->process->running()) {
      const CommandResult end = executor->process->wait(Deadline::in(10s));
      fail(ErrorKind::check, "o2work calls ended on node{} with {}: {}", node, end.status_text(),
           shorten(end.err));
    }
    const std::lock_guard lock(mutex_);
    missing += executor->expected - executor->results.size();
  }
  return missing;
}

void FuzzExecutors::wait_for_results() {
  const TimePoint release_at = Clock::now() + kMaxHoldTime;
  for (size_t missing = missing_results(); missing > 0;) {
    const size_t before = missing;
    lab_.hub().wait(
        "a call to return", Deadline::in(kHangTimeout + lab_.stack().bounds().dead_latest),
        [&] {
          if (Clock::now() >= release_at) release_held_write();
          missing = missing_results();
          return PredicateResult{missing < before, "no result"};
        },
        held_write_ ? 100ms : 1s);
  }
}

void FuzzExecutors::take_results(std::span<const FuzzCall> batch, std::vector<FuzzCallResult>& results) {
  const std::lock_guard lock(mutex_);
  for (const FuzzCall& call : batch) {
    const auto executor = executors_.find(call.operation.node);
    if (executor == executors_.end() || executor->second->results.empty()) {
      unanswered_call_ = call.operation;
      return;
    }
    results.push_back(std::move(executor->second->results.front()));
    executor->second->results.pop_front();
    --executor->second->expected;
  }
}

void FuzzExecutors::run(std::span<const FuzzCall> batch, std::vector<FuzzCallResult>& results) {
  const Op kind = batch.front().operation.kind;
  try {
    if (kind == Op::aio_wait || kind == Op::held_write) release_held_write();
    if (kind == Op::held_write)
      send_held_write(batch.front());
    else
      send(batch);
    wait_for_results();
  } catch (const Error&) {
    take_results(batch, results);
    throw;
  }
  take_results(batch, results);
  if (kind == Op::held_write) results.back().was_held = held_write_.has_value();
}

FuzzCallResult FuzzExecutors::run_one(const FuzzCall& call) {
  std::vector<FuzzCallResult> results;
  run({&call, 1}, results);
  return results.at(0);
}

void FuzzExecutors::send_held_write(const FuzzCall& call) {
  // The position of the write on the disk is not known before it arrives, so all writes are held until then.
  DiskPath& path = lab_.cluster().path(call.operation.node, volume_);
  DiskLog& log = disk_logs_.try_emplace(call.operation.node, path.log_file()).first->second;
  executor_of(call.operation.node);
  const Undo all_writes = hold_writes(path);
  log.refresh();
  const size_t first = log.requests().size();
  send({&call, 1});
  const TimePoint give_up_at = Clock::now() + kMaxHoldTime;
  lab_.hub().wait(
      "the AIO write to reach the disk", Deadline::at(give_up_at + kHangTimeout),
      [&] {
        const bool is_submitted = missing_results() == 0;
        log.refresh();
        for (size_t i = log.requests().size(); is_submitted && !held_write_ && i > first; --i)
          if (const DiskRequest& request = log.requests()[i - 1]; request.changes_data() && !request.finished)
            held_write_.emplace(hold_writes(path, request.offset, request.length));
        // OCFS2 completes some AIO writes before io_submit() returns. Those cannot be held.
        return PredicateResult{held_write_ || Clock::now() >= give_up_at, ""};
      },
      20ms);
}

void FuzzExecutors::release_held_write() {
  if (held_write_) held_write_->now();
  held_write_.reset();
}

}  // namespace o2lab
