// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/time/lab_clock.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <charconv>
#include <mutex>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/time/clock_deadline.h"
#include "base/time/clock_stop.h"
#include "base/time/clock_wakeup.h"

namespace o2lab {

namespace {

/// Fast-forward speed of an `auto` clock. At this speed, a node that wakes 100 us late is 6 ms late in lab
/// time.
constexpr int kAutoFastForwardFactor = 64;
/// Initial value of the time for which the clock does not fast-forward after a message was sent. It is the
/// time that a request needs from a node to its nbdkit and back, or to another node.
constexpr Duration kInitialIdleDelayAfterSend = 200us;

/// The shared memory page with the state of the lab clock; null while Clock is the host's clock. The page is
/// never unmapped, because any thread may be reading it.
std::atomic<o2lab_clock*> current_clock_page = nullptr;

std::mutex clock_mutex;                     ///< held while this process changes the clock
int busy_thread_count = 0;                  ///< number of threads in a BusyScope
std::multiset<TimePoint> runner_deadlines;  ///< the times of all ClockDeadline objects
thread_local bool thread_is_busy = false;
o2lab_clock_pipes pipes{};  ///< the named pipes through which the runner wakes each node's QEMU

int64_t host_ns() {
  return Duration(HostClock::now().time_since_epoch()).count();
}

o2lab_clock* map_clock_page(const fs::path& file, int flags) {
  const UniqueFd fd(::open(file.c_str(), flags | O_RDWR | O_CLOEXEC, 0600));
  if (!fd || ((flags & O_CREAT) != 0 && ::ftruncate(fd.get(), sizeof(o2lab_clock)) != 0))
    fail_errno(fmt::format("open the lab clock file {}", file.native()));
  void* page = ::mmap(nullptr, sizeof(o2lab_clock), PROT_READ | PROT_WRITE, MAP_SHARED, fd.get(), 0);
  if (page == MAP_FAILED) fail_errno(fmt::format("map {}", file.native()));
  return static_cast<o2lab_clock*>(page);
}

/// Wakes the QEMUs that would otherwise sleep past their next timer, because the speed of the clock has
/// changed.
void wake_oversleeping_nodes(o2lab_clock* page) {
  o2lab_clock_wake_oversleepers(&pipes, page, host_ns);
}

void use_wakeup_pipes_of(const fs::path& clock) {
  for (const int pipe : pipes.pipes)
    if (pipe > 0) ::close(pipe);
  pipes = {};
  clock.native().copy(pipes.clock_file, sizeof pipes.clock_file - 1);
}

void set_clock_speed(o2lab_clock& page, ClockSpeed pace) {
  o2lab_clock_set(&page.busy_speed, int64_t{pace.busy_factor} * O2LAB_CLOCK_HOST_SPEED);
  o2lab_clock_set(&page.idle_speed, int64_t{pace.idle_factor} * O2LAB_CLOCK_HOST_SPEED);
  o2lab_clock_update_map(&page, host_ns, O2LAB_CLOCK_RUNNER);
  wake_oversleeping_nodes(&page);
}

void publish_runner_deadline(o2lab_clock* page) {
  if (page == nullptr) return;
  o2lab_clock_set_deadline(page, host_ns, O2LAB_CLOCK_RUNNER,
                           runner_deadlines.empty() ? 0 : to_ns(*runner_deadlines.begin()));
  wake_oversleeping_nodes(page);
}

/// Marks this thread as busy or idle, and returns the previous state.
bool set_thread_busy(bool on) {
  const bool before = std::exchange(thread_is_busy, on);
  if (before == on) return before;
  const std::lock_guard lock(clock_mutex);
  busy_thread_count += on ? 1 : -1;
  o2lab_clock* page = current_clock_page.load(std::memory_order_acquire);
  if (page == nullptr) return before;
  if (on && busy_thread_count == 1) o2lab_clock_mark_busy(page, host_ns, O2LAB_CLOCK_RUNNER);
  if (busy_thread_count == 0) {
    o2lab_clock_record_send(page, host_ns);  // the runner may just have sent commands
    o2lab_clock_mark_idle(page, host_ns, O2LAB_CLOCK_RUNNER);
  }
  wake_oversleeping_nodes(page);
  return before;
}

}  // namespace

int64_t running_clock_ns() noexcept {
  const o2lab_clock* page = current_clock_page.load(std::memory_order_acquire);
  return page == nullptr ? host_ns() : o2lab_clock_now(page, host_ns);
}

Duration host_sleep_time(Duration left) {
  if (left > Duration::zero() && lab_clock_is_stopped()) return kStoppedClockPollInterval;
  const o2lab_clock* page = current_clock_page.load(std::memory_order_acquire);
  if (page == nullptr || left <= Duration::zero()) return left;
  return Duration(o2lab_clock_poll_interval(page, host_ns, left.count(), INT64_MAX));
}

Deadline Deadline::in_host_time(Duration d) {
  const o2lab_clock* page = current_clock_page.load(std::memory_order_acquire);
  Deadline out = in(page == nullptr ? d : d * (o2lab_clock_get(&page->idle_speed) / O2LAB_CLOCK_HOST_SPEED));
  out.in_host_time_ = true;
  return out;
}

ClockSpeed parse_clock_speed(const std::string& text) {
  if (text == "real") return {};
  if (text == "auto" || text == "skip") return {1, kAutoFastForwardFactor};
  int rate = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), rate);
  if (error != std::errc() || end != text.data() + text.size() || rate < 1 || rate > ClockSpeed::kMaxSpeed)
    fail(ErrorKind::input, "clock '{}': expected real, auto, skip or an integer rate from 1 to {}", text,
         ClockSpeed::kMaxSpeed);
  return {rate, rate};
}

std::string text_of(const ClockSpeed& pace) {
  if (pace.is_real_time()) return "real";
  return pace.is_constant() ? std::to_string(pace.busy_factor) : "auto";
}

ClockSpeed slower_speed(const ClockSpeed& pace) {
  constexpr int kStep = 4;
  const int rate = pace.is_constant() ? std::max(pace.busy_factor / kStep, 1) : 1;
  return {rate, rate};
}

LabClock::LabClock(const fs::path& file, ClockSpeed pace, unsigned tsc_khz)
    : file_(file), clock_speed_(pace), shared_page_(map_clock_page(file, O_CREAT | O_EXCL)) {
  shared_page_->origin = host_ns();
  shared_page_->wall_offset = wall_offset_ns();
  shared_page_->tsc_khz = tsc_khz;
  shared_page_->send_grace = kInitialIdleDelayAfterSend.count();
  const std::lock_guard lock(clock_mutex);
  use_wakeup_pipes_of(file);
  // Continue from Clock::now(): an earlier lab may have left Clock ahead of or behind the host's clock.
  shared_page_->maps[0][0] = {.host = 0,
                              .lab = running_clock_ns() - shared_page_->origin,
                              .busy_speed = O2LAB_CLOCK_HOST_SPEED,
                              .ff_from_host = INT64_MAX,
                              .ff_until_lab = 0,
                              .idle_speed = O2LAB_CLOCK_HOST_SPEED};
  shared_page_->busy_mask = busy_thread_count > 0 ? uint64_t{1} << O2LAB_CLOCK_RUNNER : 0;
  current_clock_page.store(shared_page_, std::memory_order_release);
  set_clock_speed(*shared_page_, pace);
  publish_runner_deadline(shared_page_);
}

LabClock::~LabClock() {
  const std::lock_guard lock(clock_mutex);
  set_clock_speed(*shared_page_, {});
  ::unlink(file_.c_str());
}

std::vector<LagPeriod> LabClock::lag_periods() const {
  std::vector<LagPeriod> out;
  for (const o2lab_lag& lag : shared_page_->lags)
    if (const TimePoint end{Duration(o2lab_clock_get(&lag.end))}; end != TimePoint())
      out.push_back({end - Duration(o2lab_clock_get(&lag.length)), end});
  return out;
}

void record_end_of_injected_delay() {
  if (o2lab_clock* page = current_clock_page.load(std::memory_order_acquire))
    o2lab_clock_set(&page->injected_delay_end, running_clock_ns());
}

void attach_to_lab_clock(const fs::path& file) {
  const std::lock_guard lock(clock_mutex);
  use_wakeup_pipes_of(file);
  current_clock_page.store(map_clock_page(file, 0), std::memory_order_release);
}

void mark_node_stopped(int node) {
  o2lab_clock* page = current_clock_page.load(std::memory_order_acquire);
  if (page == nullptr) return;
  const std::lock_guard lock(clock_mutex);
  const int participant = node & (O2LAB_CLOCK_GUEST - 1);
  __atomic_fetch_and(&page->busy_mask, ~(uint64_t{1} << participant), __ATOMIC_SEQ_CST);
  o2lab_clock_set(&page->deadline[participant], 0);
  o2lab_clock_set(&page->deadline[participant | O2LAB_CLOCK_GUEST], 0);
  o2lab_clock_update_map(page, host_ns, O2LAB_CLOCK_RUNNER);
  wake_oversleeping_nodes(page);
}

bool take_clock_attachment(int node) {
  o2lab_clock* page = current_clock_page.load(std::memory_order_acquire);
  const uint64_t bit = uint64_t{1} << (node & (O2LAB_CLOCK_GUEST - 1));
  return page != nullptr && (__atomic_fetch_and(&page->attached_mask, ~bit, __ATOMIC_SEQ_CST) & bit) != 0;
}

std::string take_clock_error() {
  o2lab_clock* page = current_clock_page.load(std::memory_order_acquire);
  if (page == nullptr) return "";
  std::string text(page->error, std::ranges::find(page->error, '\0'));
  page->error[0] = '\0';
  return text;
}

ClockDeadline::ClockDeadline(TimePoint at) : at_(at) {
  const std::lock_guard lock(clock_mutex);
  runner_deadlines.insert(at);
  publish_runner_deadline(current_clock_page.load(std::memory_order_acquire));
}

ClockDeadline::~ClockDeadline() {
  const std::lock_guard lock(clock_mutex);
  runner_deadlines.erase(runner_deadlines.find(at_));
  publish_runner_deadline(current_clock_page.load(std::memory_order_acquire));
}

BusyScope::BusyScope() : was_busy_(set_thread_busy(true)) {}

BusyScope::~BusyScope() {
  set_thread_busy(was_busy_);
}

IdleScope::IdleScope() : was_busy_(set_thread_busy(false)) {}

IdleScope::~IdleScope() {
  set_thread_busy(was_busy_);
}

}  // namespace o2lab
