// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/time/clock_stop.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>

#include "base/error.h"

namespace o2lab {

namespace {

constexpr const char* kClockStopFileName = "clock-stop";

/// The content of the file: while the clock runs, the total duration of all stops in ns; while it is stopped,
/// the negated time that it shows. It is a single word, so that readers need no lock.
using ClockStopWord = std::atomic<int64_t>;

/// The mapped file, or null. It is never unmapped, because any thread may be reading it.
std::atomic<ClockStopWord*> clock_stop_word = nullptr;
fs::path own_clock_stop_file;

void map_clock_stop_file(const fs::path& file, int flags) {
  const UniqueFd fd(::open(file.c_str(), flags | O_RDWR | O_CLOEXEC, 0600));
  const int64_t running = 0;
  // A write reports a full disk as an error; a store into a hole of the mapping would raise SIGBUS.
  if (!fd || ((flags & O_CREAT) != 0 && ::write(fd.get(), &running, sizeof running) < 0))
    fail_errno(fmt::format("open {}", file.native()));
  void* word = ::mmap(nullptr, sizeof(ClockStopWord), PROT_READ | PROT_WRITE, MAP_SHARED, fd.get(), 0);
  if (word == MAP_FAILED) fail_errno(fmt::format("map {}", file.native()));
  clock_stop_word = static_cast<ClockStopWord*>(word);
}

}  // namespace

StoppableClock::StoppableClock(const fs::path& runtime_dir) {
  map_clock_stop_file(runtime_dir / kClockStopFileName, O_CREAT | O_EXCL);
  own_clock_stop_file = runtime_dir / kClockStopFileName;
}

StoppableClock::~StoppableClock() {
  restart_lab_clock();
  clock_stop_word = nullptr;
  own_clock_stop_file.clear();
}

fs::path clock_stop_file() {
  return own_clock_stop_file;
}

void follow_clock_stops(const fs::path& file) {
  map_clock_stop_file(file, 0);
}

void stop_lab_clock() {
  ClockStopWord* word = clock_stop_word;
  if (word == nullptr || *word < 0) return;
  *word = -to_ns(Clock::now());
}

void restart_lab_clock() {
  ClockStopWord* word = clock_stop_word;
  if (word == nullptr || *word >= 0) return;
  *word = running_clock_ns() + *word;
}

bool lab_clock_is_stopped() {
  const ClockStopWord* word = clock_stop_word;
  return word != nullptr && *word < 0;
}

bool lab_clock_is_stopped(const fs::path& runtime_dir) {
  const UniqueFd fd(::open((runtime_dir / kClockStopFileName).c_str(), O_RDONLY | O_CLOEXEC));
  int64_t word = 0;
  return fd && ::read(fd.get(), &word, sizeof word) > 0 && word < 0;
}

TimePoint Clock::now() noexcept {
  const ClockStopWord* word = clock_stop_word.load(std::memory_order_acquire);
  if (word == nullptr) return from_ns(running_clock_ns());
  for (;;) {
    const int64_t state = *word;
    if (state < 0) return from_ns(-state);
    const int64_t now = running_clock_ns() - state;
    if (state == *word) return from_ns(now);
  }
}

}  // namespace o2lab
