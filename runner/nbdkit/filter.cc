// SPDX-License-Identifier: GPL-2.0-or-later
// An nbdkit filter (nbdkit-filter(3)) for one node's path to a shared disk. It injects faults that can be set
// and cleared while the disk is in use, and it logs every request.
//
//   o2lab-log=FILE         optional: append all requests to FILE, in the format of src/disk/disk_log.h
//   o2lab-cache=DISK       optional: record writes and flushes in DISK's write cache (src/disk/write_cache.h)
//   o2lab-clock=FILE       optional: use the lab clock (src/base/time/lab_clock.h) instead of the host's
//   clock o2lab-clock-stop=FILE  optional: stop the clock whenever the runner stops it
//   (src/base/time/clock_stop.h) o2lab-sector=BYTES     optional: the node's sector size; writes of one
//   sector are logged with their data o2lab-monitor=SOCKET   optional: accept a QMP monitor from QEMU; see
//   nudger.h o2lab-device=ID        with o2lab-monitor: a QEMU device that uses this server; may be repeated
//   o2lab-control=SOCKET   accept one command per line, and reply with one line once it is in effect:
//     set NUMBER RULE      add a rule, in the syntax of src/disk/disk_rule.h
//     clear NUMBER|all     remove rules and release the requests that they hold
//     count NUMBER         reply "ok N" if the rule has affected N requests, or "ok unknown"
//     watch SOCKET         ask the server at SOCKET before each write; see src/disk/watched_write.h
//     state                reply "ok held=N most=N rules=N"; see RequestGate::HoldStats
//
// With multipath, a node connects once per path. The name of the export is the number of the path.
//
// Each held request occupies one of nbdkit's threads. So --threads, which counts per connection, must exceed
// the number of requests that the client can have in flight (QEMU 7.2: 16, MAX_NBD_REQUESTS in block/nbd.c).
// Flushes are never held.
#include <nbdkit-filter.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <exception>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text/strings.h"
#include "base/time/clock_stop.h"
#include "base/time/lab_clock.h"
#include "control.h"
#include "disk/watched_write.h"
#include "disk/write_cache.h"
#include "gate.h"
#include "nudger.h"
#include "request_log.h"

namespace o2lab {
namespace {

std::string log_file;
std::string control_socket;
std::string monitor_socket;
std::vector<std::string> qemu_devices;
std::string cached_disk;
RequestLog::Limits log_limits;
std::optional<WriteCache> write_cache;
std::optional<RequestLog> request_log;
std::optional<RequestGate> gate;
std::optional<ReplyNudger> nudger;
std::optional<ControlServer> control;
std::atomic<uint64_t> connections;

/// Implements the action `stale`: a read cache in the path that does not see the writes of other nodes. Each
/// rule has its own cache, which starts empty.
class StaleReadCaches {
 public:
  /// Replaces the sectors in `bytes` that are cached with their cached content, and caches the other sectors.
  void read(int rule, uint64_t offset, std::span<std::byte> bytes) {
    const std::lock_guard lock(mutex_);
    Cache& cache = caches_[rule];
    for (uint64_t at = (kSector - offset % kSector) % kSector; at + kSector <= bytes.size(); at += kSector) {
      if (const auto known = cache.find(offset + at); known != cache.end())
        std::ranges::copy(known->second, &bytes[at]);
      else if (cache.size() < kMaxSectors)
        std::copy_n(&bytes[at], kSector, cache[offset + at].begin());
    }
  }
  /// Updates a rule's cache after a write by this node. `content` is the written data; it is empty for trim
  /// and zero requests.
  void update_after_write(int rule, uint64_t offset, uint64_t length, std::span<const std::byte> content) {
    const std::lock_guard lock(mutex_);
    Cache& cache = caches_[rule];
    cache.erase(cache.lower_bound(offset - offset % kSector), cache.lower_bound(offset + length));
    for (uint64_t at = (kSector - offset % kSector) % kSector;
         at + kSector <= content.size() && cache.size() < kMaxSectors; at += kSector)
      std::copy_n(&content[at], kSector, cache[offset + at].begin());
  }
  void drop_cache(std::optional<int> rule) {
    const std::lock_guard lock(mutex_);
    std::erase_if(caches_, [&](const auto& one) { return !rule || one.first == *rule; });
  }

 private:
  static constexpr uint64_t kSector = 512;
  static constexpr size_t kMaxSectors = (128 << 20) / kSector;  ///< a full cache accepts no new sectors
  /// sector contents by byte offset on the disk
  using Cache = std::map<uint64_t, std::array<std::byte, kSector>>;
  std::mutex mutex_;
  std::map<int, Cache> caches_;
};
StaleReadCaches stale_caches;

std::mutex watcher_mutex;
UniqueFd watcher;

bool watcher_allows_write(uint64_t offset, std::span<const std::byte> content) {
  const std::lock_guard lock(watcher_mutex);
  if (!watcher) return true;
  WatchedWrite write{offset};
  std::copy_n(content.begin(), std::min(content.size(), write.head.size()), write.head.begin());
  char is_allowed = 1;
  if (::send(watcher.get(), &write, sizeof write, MSG_NOSIGNAL) < 0 ||
      TEMP_FAILURE_RETRY(::recv(watcher.get(), &is_allowed, 1, 0)) != 1)
    watcher.reset();
  record_end_of_injected_delay();
  return is_allowed != 0;
}

void log_note(const std::string& text) {
  if (request_log) request_log->log_note(text);
}

/// Call this before a request is answered.
void nudge_if_requests_are_held() {
  if (nudger && gate->hold_stats().held > 0) nudger->request_nudge();
}

struct Connection {
  uint64_t number = ++connections;
  std::atomic<uint64_t> requests = 0;
  int path = 0;  ///< see DiskRequest::path
};

/// Runs `work` and converts an exception to an nbdkit error. Returns 0 or -1, as nbdkit's callbacks do.
template <class Work>
int run_catching_exceptions(const Work& work) noexcept {
  try {
    work();
    return 0;
  } catch (const std::exception& error) {
    nbdkit_error("o2lab: %s", error.what());
    return -1;
  }
}

std::string set_rule(const std::string& arguments) {
  int number = 0;
  const auto [end, error] = std::from_chars(arguments.data(), arguments.data() + arguments.size(), number);
  if (error != std::errc()) return "error: the rule number is missing or invalid: use `set NUMBER RULE`";
  const DiskRule rule = parse_disk_rule(std::string_view(end, arguments.data() + arguments.size()));
  gate->set_rule(number, rule);
  log_note(fmt::format("rule {} {}", number, text_of(rule)));
  return "ok";
}

std::string clear_rule(const std::string& arguments) {
  // Log first, so that the completions of the released requests follow this line in the log.
  log_note("rule-over " + arguments);
  if (arguments == "all") {
    gate->clear_all_rules();
    stale_caches.drop_cache({});
    return "ok";
  }
  const std::optional<int> number = parse_number<int>(arguments);
  if (!number) return "error: the rule number is invalid: use `clear NUMBER` or `clear all`";
  const bool existed = gate->clear_rule(*number);
  stale_caches.drop_cache(*number);
  return existed ? "ok" : "error: no such rule";
}

std::string handle_command(const std::string& command) noexcept {
  try {
    if (command.starts_with("set ")) return set_rule(command.substr(4));
    if (command.starts_with("clear ")) return clear_rule(command.substr(6));
    if (command.starts_with("count ")) {
      const std::optional<uint64_t> count =
          gate->affected_requests(parse_number<int>(command.substr(6)).value_or(0));
      return count ? fmt::format("ok {}", *count) : "ok unknown";
    }
    if (command.starts_with("watch ")) {
      const std::lock_guard lock(watcher_mutex);
      watcher = connect_unix(command.substr(6));
      return "ok";
    }
    if (command == "state") {
      const RequestGate::HoldStats load = gate->hold_stats();
      return fmt::format("ok held={} most={} rules={}", load.held, load.max_held, load.rules);
    }
    return "error: unknown command: use `set NUMBER RULE`, `clear NUMBER|all` or `state`";
  } catch (const std::exception& error) {
    return std::string("error: ") + error.what();
  }
}

int on_config(nbdkit_next_config* next, nbdkit_backend* data, const char* key, const char* value) {
  const std::string_view name = key;
  if (!name.starts_with("o2lab-")) return next(data, key, value);
  if (name == "o2lab-sector") return nbdkit_parse_uint32_t(key, value, &log_limits.sector);
  if (name == "o2lab-device") return run_catching_exceptions([&] { qemu_devices.emplace_back(value); });
  std::string* const to = name == "o2lab-log"       ? &log_file
                          : name == "o2lab-monitor" ? &monitor_socket
                          : name == "o2lab-control" ? &control_socket
                          : name == "o2lab-cache"   ? &cached_disk
                                                    : nullptr;
  if (to == nullptr && name != "o2lab-clock" && name != "o2lab-clock-stop") return next(data, key, value);
  const std::unique_ptr<char, decltype(&std::free)> path(nbdkit_absolute_path(value), &std::free);
  if (!path) return -1;
  if (name == "o2lab-clock") return run_catching_exceptions([&] { attach_to_lab_clock(path.get()); });
  if (name == "o2lab-clock-stop") return run_catching_exceptions([&] { follow_clock_stops(path.get()); });
  return run_catching_exceptions([&] { *to = path.get(); });
}

int on_config_complete(nbdkit_next_config_complete* next, nbdkit_backend* data) {
  if (control_socket.empty()) {
    nbdkit_error("o2lab: o2lab-control=SOCKET is required");
    return -1;
  }
  return next(data);
}

int on_get_ready(int) {
  return run_catching_exceptions([] {
    if (!log_file.empty()) request_log.emplace(log_file, log_limits);
    if (!cached_disk.empty()) write_cache.emplace(cached_disk);
    gate.emplace([] {
      if (nudger) nudger->request_nudge();
    });
  });
}

// nbdkit already listens on the NBD socket here (server/main.c, start_serving). So a reply on the control
// socket proves that QEMU can connect.
int on_after_fork(nbdkit_backend*) {
  return run_catching_exceptions([] {
    log_note("ready");
    if (!monitor_socket.empty()) nudger.emplace(monitor_socket, qemu_devices, *gate);
    control.emplace(control_socket, handle_command);
  });
}

void on_cleanup(nbdkit_backend*) {
  control.reset();
  nudger.reset();
}

void* on_open(nbdkit_next_open* next, nbdkit_context* context, int readonly, const char* name, int) {
  if (next(context, readonly, name) != 0) return nullptr;
  std::unique_ptr<Connection> connection;
  if (run_catching_exceptions([&] { connection = std::make_unique<Connection>(); }) != 0) return nullptr;
  connection->path = parse_number<int>(name).value_or(0);
  return connection.release();
}

void on_close(void* handle) {
  const std::unique_ptr<Connection> connection(static_cast<Connection*>(handle));
}

struct NbdRequest {
  const char* kind;
  bool write;
  uint64_t offset;
  uint64_t length;
  uint32_t flags;
  std::span<const std::byte> content;
  std::span<std::byte> read_buffer = {};  ///< the buffer that a read request fills; empty for other requests
};

/// Implements the action `corrupt`. It increments, because a second flip of a bit would undo the first.
void corrupt_sectors(std::span<std::byte> bytes) {
  constexpr size_t kSector = 512;
  for (size_t at = kSector - 1; at < bytes.size(); at += kSector)
    bytes[at] = static_cast<std::byte>(std::to_integer<int>(bytes[at]) + 1);
}

/// Logs the request, applies the rules, and passes the request to the next layer through `call`, which
/// receives the data to write.
template <class Call>
int handle_request(void* handle, const NbdRequest& request, int* err, const Call& call) noexcept {
  try {
    auto& connection = *static_cast<Connection*>(handle);
    const uint64_t id = ++connection.requests;
    if (request_log)
      request_log->log_request(connection.number, id, connection.path, request.kind, request.offset,
                               request.length, (request.flags & NBDKIT_FLAG_FUA) != 0, request.content);
    int result = -1;
    *err = EIO;
    const RequestGate::RequestPermit pass =
        gate->admit_request(connection.path, request.write, request.offset, request.length);
    if (pass && (!request.write || watcher_allows_write(request.offset, request.content))) {
      std::optional<WriteCache::Write> write;
      const bool drops = request.write && pass.altering_rule_number(DiskRule::Action::drop);
      const bool corrupts = pass.altering_rule_number(DiskRule::Action::corrupt).has_value();
      std::vector<std::byte> damaged;
      if (corrupts) damaged.assign(request.content.begin(), request.content.end());
      corrupt_sectors(damaged);
      if (request.write && write_cache && !drops)
        write.emplace(*write_cache, request.offset, request.length, (request.flags & NBDKIT_FLAG_FUA) != 0);
      result = drops ? 0 : call(corrupts ? damaged.data() : request.content.data());
      if (const auto rule = pass.altering_rule_number(DiskRule::Action::stale); rule && result == 0) {
        if (request.write)
          stale_caches.update_after_write(*rule, request.offset, request.length, request.content);
        else
          stale_caches.read(*rule, request.offset, request.read_buffer);
      }
      if (corrupts) corrupt_sectors(request.read_buffer);
    }
    // Log the completion while the request still counts as in flight. RequestGate::set_rule() waits for such
    // requests, so the log is complete when RequestGate::set_rule() returns.
    if (request_log) request_log->log_completion(connection.number, id, result == 0 ? 0 : *err);
    nudge_if_requests_are_held();
    return result;
  } catch (const std::exception& error) {
    nbdkit_error("o2lab: %s", error.what());
    *err = EIO;
    return -1;
  }
}

int on_pread(nbdkit_next* next, void* handle, void* buffer, uint32_t count, uint64_t offset, uint32_t flags,
             int* err) {
  if (ReplyNudger::is_nudge(count)) return next->pread(next, buffer, count, offset, flags, err);
  return handle_request(
      handle, {"read", false, offset, count, flags, {}, {static_cast<std::byte*>(buffer), count}}, err,
      [&](const void*) { return next->pread(next, buffer, count, offset, flags, err); });
}

int on_pwrite(nbdkit_next* next, void* handle, const void* buffer, uint32_t count, uint64_t offset,
              uint32_t flags, int* err) {
  return handle_request(
      handle, {"write", true, offset, count, flags, {static_cast<const std::byte*>(buffer), count}}, err,
      [&](const void* data) { return next->pwrite(next, data, count, offset, flags, err); });
}

int on_trim(nbdkit_next* next, void* handle, uint32_t count, uint64_t offset, uint32_t flags, int* err) {
  return handle_request(handle, {"trim", true, offset, count, flags, {}}, err,
                        [&](const void*) { return next->trim(next, count, offset, flags, err); });
}

int on_zero(nbdkit_next* next, void* handle, uint32_t count, uint64_t offset, uint32_t flags, int* err) {
  return handle_request(handle, {"zero", true, offset, count, flags, {}}, err,
                        [&](const void*) { return next->zero(next, count, offset, flags, err); });
}

int on_cache(nbdkit_next* next, void* handle, uint32_t count, uint64_t offset, uint32_t flags, int* err) {
  return handle_request(handle, {"cache", false, offset, count, flags, {}}, err,
                        [&](const void*) { return next->cache(next, count, offset, flags, err); });
}

int on_flush(nbdkit_next* next, void* handle, uint32_t flags, int* err) noexcept {
  auto& connection = *static_cast<Connection*>(handle);
  const uint64_t id = ++connection.requests;
  const uint64_t covered = write_cache ? write_cache->completed_write_position() : 0;
  if (request_log)
    run_catching_exceptions(
        [&] { request_log->log_request(connection.number, id, connection.path, "flush", 0, 0, false, {}); });
  int result = next->flush(next, flags, err);
  if (result == 0 && write_cache &&
      run_catching_exceptions([&] { write_cache->record_flush(covered); }) != 0) {
    result = -1;
    *err = EIO;
  }
  if (request_log)
    run_catching_exceptions(
        [&] { request_log->log_completion(connection.number, id, result == 0 ? 0 : *err); });
  nudge_if_requests_are_held();
  return result;
}

nbdkit_filter make_filter() {
  nbdkit_filter out = {};
  out.name = "o2lab";
  out.longname = "o2lab disk path";
  out.config_help =
      R"(o2lab-log=<FILE>        Append every request to FILE.
o2lab-cache=<DISK>      Simulate a write cache for the image DISK.
o2lab-clock=<FILE>      Use the lab clock in FILE.
o2lab-clock-stop=<FILE> Stop the clock while FILE says so.
o2lab-sector=<BYTES>    Log the data of writes of one sector of this size.
o2lab-monitor=<SOCKET>  Accept a QMP monitor from QEMU on SOCKET.
o2lab-device=<ID>       Name a QEMU device that uses this server.
o2lab-control=<SOCKET>  Accept fault commands on SOCKET (required).)";
  out.config = on_config;
  out.config_complete = on_config_complete;
  out.get_ready = on_get_ready;
  out.after_fork = on_after_fork;
  out.cleanup = on_cleanup;
  out.open = on_open;
  out.close = on_close;
  out.pread = on_pread;
  out.pwrite = on_pwrite;
  out.trim = on_trim;
  out.zero = on_zero;
  out.cache = on_cache;
  out.flush = on_flush;
  return out;
}

nbdkit_filter filter = make_filter();

}  // namespace
}  // namespace o2lab

using o2lab::filter;
NBDKIT_REGISTER_FILTER(filter)
