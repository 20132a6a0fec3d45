// SPDX-License-Identifier: GPL-2.0-or-later
#include "disk/nbdkit_disk_path.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstring>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/nbd_disk.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "base/time/clock_stop.h"
#include "base/wait.h"

namespace o2lab {

namespace {

constexpr Duration kStartTimeout = 60s;
// Setting a rule waits for requests in flight, which can take long on a host with a busy disk.
constexpr Duration kControlTimeout = 10s;
constexpr Duration kSigtermGracePeriod = 1s;
// The maximum number of NBD requests that QEMU 7.2 has in flight (MAX_NBD_REQUESTS in block/nbd.c). While
// that many are blocked, QEMU sends no others. nbdkit gets one thread per request and four spare threads.
constexpr size_t kMaxQemuRequestsInFlight = 16;
constexpr size_t kNbdkitThreadCount = kMaxQemuRequestsInFlight + 4;
// A stalled nudge (nbdkit/nudger.h) can occupy one place in QEMU's queue.
constexpr size_t kHeldRequestsThatFillQueue = kMaxQemuRequestsInFlight - 1;

nlohmann::json fault_event_fields(const DiskRule& rule, const std::string& range_name, int rule_number) {
  nlohmann::json out{{"fault", name_of(rule.action)},
                     {"of", range_name},
                     {"operations", operations_of(rule)},
                     {"number", rule_number}};
  if (rule.path != 0) out["path"] = rule.path;
  if (rule.length != 0) {
    out["offset"] = rule.offset;
    out["length"] = rule.length;
    out["outside"] = rule.outside;
  }
  if (action_info(rule.action).values == DiskAction::Values::delay) {
    out["delay_ms"] = to_seconds(rule.delay) * 1000;
    out["jitter_ms"] = to_seconds(rule.jitter) * 1000;
    out["seed"] = rule.seed;
  }
  if (action_info(rule.action).values == DiskAction::Values::rate)
    out["bytes_per_second"] = rule.bytes_per_second;
  return out;
}

}  // namespace

fs::path nbdkit_filter_path() {
  fs::path module = path_in_program_dir("nbdkit-o2lab-filter.so");
  if (!fs::exists(module)) fail(ErrorKind::environment, "{} is missing: run `make runner`", module.native());
  return module;
}

std::string filter_load_error() {
  const ProgramResult loaded =
      run_program({"nbdkit", "--filter=" + nbdkit_filter_path().native(), "file", "--version"},
                  Deadline::in_host_time(kStartTimeout));
  if (loaded.status.ok()) return {};
  return fmt::format(
      "{}: install the nbdkit that this o2lab was built for, or build it again (`make runner`)",
      trimmed(to_truncated_line(loaded.out, 500)));
}

NbdkitDiskPath::NbdkitDiskPath(Options options, EventLog* log) : options_(std::move(options)), log_(log) {
  if (options_.messages.empty()) options_.messages = options_.log_file.native() + ".err";
  socket_prefix_ = (options_.sockets / fmt::format("disk{}-node{}", options_.disk, options_.node)).native();
  remove_files();
  start_nbdkit();
  try {
    connect_control();
  } catch (const Error& error) {
    stop_nbdkit(Duration::zero());
    // If nbdkit exited by itself, a retry would fail too; if it was slow, the host is busy.
    const bool ended = error.kind() == ErrorKind::environment;
    fail(ended ? ErrorKind::environment : ErrorKind::infra, "nbdkit for {} of node {} failed to start: {}{}",
         options_.file.native(), options_.node, error.what(), last_nbdkit_message());
  }
}

NbdkitDiskPath::~NbdkitDiskPath() {
  // On SIGTERM, nbdkit completes and logs its pending requests. It never exits while a fault blocks a
  // request, so no grace period is given if a fault is set.
  stop_nbdkit(faulty() ? Duration::zero() : kSigtermGracePeriod);
}

void NbdkitDiskPath::stop_nbdkit(Duration grace) {
  stop_.raise();
  monitor_thread_.join();
  process_->stop(grace);
  remove_files();
}

// nbdkit asks the kernel for SIGTERM when its parent dies (1.32 does so with --foreground alone). The parent
// is the thread that forked, not the process (PR_SET_PDEATHSIG, prctl(2)). The thread that creates a path may
// end before it, so each path starts nbdkit from a thread of its own.
void NbdkitDiskPath::start_nbdkit() {
  std::promise<void> promise;
  std::future<void> started = promise.get_future();
  monitor_thread_ = std::thread([this, &promise] { start_and_monitor_nbdkit(std::move(promise)); });
  try {
    started.get();
  } catch (const Error&) {
    monitor_thread_.join();
    throw;
  }
}

void NbdkitDiskPath::start_and_monitor_nbdkit(std::promise<void> started) noexcept {
  UniqueFd ended;
  try {
    process_ = Process::start({nbdkit_command_line(), {}, options_.messages});
    ended = UniqueFd(static_cast<int>(::syscall(SYS_pidfd_open, process_->pid(), 0)));
    if (!ended) fail_errno("pidfd_open");
  } catch (const Error&) {
    started.set_exception(std::current_exception());
    return;
  }
  started.set_value();
  std::array<pollfd, 2> watched{{{ended.get(), POLLIN, 0}, {stop_.get(), POLLIN, 0}}};
  while (::poll(watched.data(), watched.size(), -1) < 0) {
  }
  if (stop_.raised()) return;
  const std::lock_guard lock(mutex_);
  const auto status = process_->poll();
  log_disk_event(event_type::kDiskPathDied,
                 {{"how", status ? status->text() : ""}, {"said", last_nbdkit_message()}});
}

std::vector<std::string> NbdkitDiskPath::nbdkit_command_line() const {
  std::vector<std::string> out{"nbdkit",
                               "--exit-with-parent",
                               "--log=stderr",
                               "--threads=" + std::to_string(kNbdkitThreadCount),
                               "--unix",
                               socket().native(),
                               "--filter=" + nbdkit_filter_path().native(),
                               "--filter=fua",
                               "file",
                               options_.file.native(),
                               "o2lab-control=" + control_socket().native(),
                               "o2lab-monitor=" + monitor_socket_of(socket()).native(),
                               "o2lab-cache=" + options_.file.native(),
                               "o2lab-sector=" + std::to_string(options_.sector_bytes),
                               "fuamode=discard"};
  for (const size_t unit : options_.units) out.push_back("o2lab-device=" + scsi_device_id(unit));
  if (!options_.log_file.empty()) out.push_back("o2lab-log=" + options_.log_file.native());
  if (!options_.clock_file.empty()) out.push_back("o2lab-clock=" + options_.clock_file.native());
  if (const fs::path file = clock_stop_file(); !file.empty())
    out.push_back("o2lab-clock-stop=" + file.native());
  return out;
}

void NbdkitDiskPath::remove_files() const {
  for (const fs::path& file : {socket(), control_socket(), monitor_socket_of(socket())})
    ::unlink(file.c_str());
}

void NbdkitDiskPath::connect_control() {
  const Deadline deadline = Deadline::in_host_time(kStartTimeout);
  WaitHub hub;
  hub.wait(
      "its control socket", deadline,
      [&]() -> PredicateResult {
        {
          const std::lock_guard lock(mutex_);  // the monitor thread also polls process_ when nbdkit dies
          if (const auto status = process_->poll()) fail(ErrorKind::environment, "{}", status->text());
        }
        try {
          control_.emplace(control_socket());
          return {true, ""};
        } catch (const Error& error) {
          return {false, error.what()};
        }
      },
      2ms);
  // The filter replies on its control socket only after nbdkit listens on the NBD socket, so a reply means
  // that QEMU can connect.
  control_->send_command("state", deadline);
}

std::string NbdkitDiskPath::send_command(const std::string& command) {
  try {
    return control_->send_command(command, Deadline::in_host_time(kControlTimeout));
  } catch (const Error& error) {
    fail(ErrorKind::infra, "disk path of node {}: {}{}", options_.node, error.what(), last_nbdkit_message());
  }
}

bool NbdkitDiskPath::alive() {
  const std::lock_guard lock(mutex_);
  return !process_->poll();
}

int NbdkitDiskPath::set_rule(const DiskRule& rule) {
  // Rule numbers are unique across all disk paths. The object that removes a fault may outlive its disk path,
  // and must not remove a rule of the path that replaced it.
  static std::atomic<int> last_number = 0;
  const int number = ++last_number;
  send_command(fmt::format("set {} {}", number, text_of(rule)));
  rules_[number] = {rule, nullptr};
  return number;
}

void NbdkitDiskPath::clear_rule(int number) {
  try {
    log_if_queue_full(rules_.at(number).rule);
    if (!rules_.at(number).bypassed) send_command(fmt::format("clear {}", number));
  } catch (const Error&) {
    // nbdkit 1.32 may abort when it replies to a QEMU that has exited. Ignore the error in that case, because
    // the blocked requests are gone too.
    if (!process_->wait(Deadline::in_host_time(1s))) throw;
  }
  rules_.erase(number);
}

int NbdkitDiskPath::set(const DiskRule& rule, const std::string& range_name) {
  const std::lock_guard lock(mutex_);
  const int number = set_rule(rule);
  rules_[number].fields = fault_event_fields(rule, range_name, number);
  log_disk_event(event_type::kDiskFaultOn, rules_[number].fields);
  return number;
}

void NbdkitDiskPath::clear(int number) {
  const std::lock_guard lock(mutex_);
  const auto found = rules_.find(number);
  if (found == rules_.end()) return;
  nlohmann::json fields = found->second.fields;
  clear_rule(number);
  log_disk_event(event_type::kDiskFaultOff, std::move(fields));
}

std::optional<uint64_t> NbdkitDiskPath::affected_requests(int number) try {
  const std::lock_guard lock(mutex_);
  return parse_number<uint64_t>(trimmed(send_command(fmt::format("count {}", number))));
} catch (const Error&) {
  return std::nullopt;  // the event disk_path_died reports a dead path
}

void NbdkitDiskPath::set_on_off_fault(OnOffFault what, bool on, const DiskRule& rule,
                                      const EventType& event_on, const EventType& event_off) {
  const std::lock_guard lock(mutex_);
  const auto found = on_off_fault_rules_.find(what);
  if (on == (found != on_off_fault_rules_.end())) return;
  if (on) {
    on_off_fault_rules_[what] = set_rule(rule);
  } else {
    clear_rule(found->second);
    on_off_fault_rules_.erase(found);
  }
  log_disk_event(on ? event_on : event_off);
}

void NbdkitDiskPath::hang() {
  set_on_off_fault(OnOffFault::hang, true, {}, event_type::kDiskHang, event_type::kDiskReleased);
}

void NbdkitDiskPath::release() {
  set_on_off_fault(OnOffFault::hang, false, {}, event_type::kDiskHang, event_type::kDiskReleased);
}

void NbdkitDiskPath::lose_writes() {
  lose_writes(true);
}

void NbdkitDiskPath::lose_writes(bool on) {
  set_on_off_fault(OnOffFault::lose_writes, on, {.action = DiskRule::Action::eio, .reads = false},
                   event_type::kLoseWritesOn, event_type::kLoseWritesOff);
}

void NbdkitDiskPath::clear_custom_rules() {
  std::vector<int> numbers;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [number, rule] : rules_)
      if (!rule.fields.is_null()) numbers.push_back(number);
  }
  for (const int number : numbers) clear(number);
}

void NbdkitDiskPath::bypass_holds(bool on) {
  const std::lock_guard lock(mutex_);
  for (auto& [number, rule] : rules_) {
    if (action_info(rule.rule.action).effect != DiskAction::Effect::holds || rule.bypassed == on) continue;
    send_command(on ? fmt::format("clear {}", number) : fmt::format("set {} {}", number, text_of(rule.rule)));
    rule.bypassed = on;
  }
}

void NbdkitDiskPath::watch_writes(const fs::path& socket) {
  const std::lock_guard lock(mutex_);
  send_command("watch " + socket.native());
}

void NbdkitDiskPath::heal() {
  clear_all_faults(false);
}

void NbdkitDiskPath::discard_all_writes() {
  clear_all_faults(true);
}

void NbdkitDiskPath::clear_all_faults(bool lose) {
  lose_writes(lose);
  clear_custom_rules();
  release();
}

bool NbdkitDiskPath::hung() const {
  const std::lock_guard lock(mutex_);
  return on_off_fault_rules_.count(OnOffFault::hang) > 0;
}

bool NbdkitDiskPath::faulty() const {
  const std::lock_guard lock(mutex_);
  return !rules_.empty();
}

size_t NbdkitDiskPath::most_held_requests() {
  const std::lock_guard lock(mutex_);
  return query_most_held_requests();
}

size_t NbdkitDiskPath::query_most_held_requests() {
  const std::string state = send_command("state");
  const size_t at = state.find("most=");
  return at == std::string::npos ? 0 : std::strtoul(state.c_str() + at + 5, nullptr, 10);
}

// Logs an event if a rule for only some requests has blocked as many as QEMU can have in flight. Requests
// that do not match the rule then hang too, which is not intended.
void NbdkitDiskPath::log_if_queue_full(const DiskRule& rule) {
  const size_t max_held = query_most_held_requests();
  const bool for_all = rule.length == 0 && rule.reads && rule.writes;
  if (!for_all && max_held >= kHeldRequestsThatFillQueue)
    log_disk_event(event_type::kDiskRequestQueueFull, {{"held", max_held}});
}

void NbdkitDiskPath::log_disk_event(const EventType& type, nlohmann::json fields) {
  if (log_ == nullptr) return;
  fields["disk"] = fmt::format("shared{}", options_.disk);
  log_->add(options_.node, type, std::move(fields));
}

std::string NbdkitDiskPath::last_nbdkit_message() const {
  std::string text = read_file_or_empty(options_.messages);
  while (!text.empty() && text.back() == '\n') text.pop_back();
  const size_t start = text.rfind('\n') + 1;
  return text.empty() ? "" : ": " + text.substr(start);
}

std::string FilterControl::send_command(const std::string& command, Deadline deadline) {
  const std::string line = command + "\n";
  if (!fd_ || ::send(fd_.get(), line.data(), line.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(line.size()))
    fail(ErrorKind::infra, "cannot send '{}' to nbdkit: {}", command, std::strerror(errno));
  const std::string answer = read_line(deadline);
  if (answer.substr(0, 2) != "ok") fail(ErrorKind::infra, "nbdkit rejected '{}': {}", command, answer);
  return answer.substr(2);
}

std::string FilterControl::read_line(Deadline deadline) {
  std::string out;
  for (;;) {
    pollfd ready{fd_.get(), POLLIN, 0};
    if (::poll(&ready, 1, deadline.poll_ms()) <= 0) {
      if (!deadline.passed()) continue;
      fd_.reset();
      fail(ErrorKind::infra, "nbdkit did not reply to a control command in time");
    }
    char byte = 0;
    const ssize_t n = ::recv(fd_.get(), &byte, 1, 0);
    if (n < 0 && errno == EINTR) continue;
    if (n != 1) fail(ErrorKind::infra, "nbdkit closed its control connection");
    if (byte == '\n') return out;
    out += byte;
  }
}

}  // namespace o2lab
