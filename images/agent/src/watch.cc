// SPDX-License-Identifier: GPL-2.0-or-later
#include "watch.h"

#include <corosync/quorum.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cstring>
#include <utility>

#include "health.h"
#include "sbd.h"
#include "superblock_reader.h"
#include "sync.h"

namespace o2member {

namespace {

constexpr Milliseconds kReconnectInterval{500};
constexpr Milliseconds kIdleInterval{5000};
constexpr Milliseconds kSyncInterval{2000};
constexpr Milliseconds kSyncTimeout{120'000};
constexpr Milliseconds kHealthCheckTimeout{30'000};

/// Tells all volumes whether this part of the cluster may act.
class Quorum : NonCopyable {
 public:
  explicit Quorum(const std::vector<std::unique_ptr<VolumeWatch>>& volumes) : volumes_(volumes) {}
  ~Quorum() override {
    if (connected_) quorum_finalize(handle_);
  }
  void connect() {
    quorum_callbacks_t callbacks{
        .quorum_notify_fn = [](quorum_handle_t handle, uint32_t quorate, uint64_t, uint32_t, uint32_t*) {
          const void* context = nullptr;
          quorum_context_get(handle, &context);
          const_cast<Quorum*>(static_cast<const Quorum*>(context))->set(quorate != 0);
        }};
    uint32_t type = 0;
    if (quorum_initialize(&handle_, &callbacks, &type) != CS_OK)
      fail("corosync's quorum service does not answer");
    connected_ = true;
    if (type == QUORUM_FREE)
      throw Failure(
          Ocf::configured,
          "corosync has no quorum provider: corosync.conf needs quorum { provider: corosync_votequorum }");
    quorum_context_set(handle_, this);
    if (quorum_trackstart(handle_, CS_TRACK_CURRENT | CS_TRACK_CHANGES) != CS_OK)
      fail("corosync's quorum cannot be tracked");
  }
  void disconnect() {
    if (connected_) quorum_finalize(handle_);
    connected_ = false;
    set(false);
  }
  /// What was told last; a volume that comes later has to hear it.
  bool quorate() const { return quorate_; }
  bool dispatch() {
    const cs_error_t error = quorum_dispatch(handle_, CS_DISPATCH_ALL);
    return error == CS_OK || error == CS_ERR_TRY_AGAIN;
  }
  int descriptor() const {
    int fd = -1;
    return connected_ && quorum_fd_get(handle_, &fd) == CS_OK ? fd : -1;
  }

 private:
  void set(bool quorate) {
    quorate_ = quorate;
    for (const auto& volume : volumes_) volume->protocol().on_quorum_change(quorate, Clock::now());
  }

  const std::vector<std::unique_ptr<VolumeWatch>>& volumes_;
  quorum_handle_t handle_ = 0;
  bool connected_ = false;
  bool quorate_ = false;
};

// Beside the watch, as a resolver may hang. What is not in step is said; the others can be watched all the
// same.
int run_sync_job(Host& host, const WatchOptions& options) {
  return host.try_or_log([&] { ConfigfsSync(host, options).run(corosync_nodes(options.link)); }) ? 0 : 1;
}

int run_health_job(Host& host, const WatchOptions& options) {
  if (options.volumes.empty()) return 0;  // what is mounted here is somebody else's
  try {
    check_health_or_reset(host, ClusterTree::find(host, options.configfs, options.cluster),
                          options.stall_timeout, corosync_members);
  } catch (const Failure& failure) {
    if (failure.code() == Ocf::generic) host.log(failure.what());  // else there is no cluster yet
  }
  return 0;
}

class Watch {
 public:
  explicit Watch(const WatchOptions& options)
      : options_(options),
        fences_(options.fence, options.fence_timeout),
        sync_job_([this](const char*) { return run_sync_job(host_, options_); }, kSyncInterval, kSyncTimeout),
        superblocks_(options.volumes,
                     [this](const std::string& device) { return Volume::read(host_, device); }),
        health_job_([this](const char*) { return run_health_job(host_, options_); }, kIdleInterval,
                    kHealthCheckTimeout, options.stall_timeout),
        watch_group_(host_, [this](uint32_t from, const UsageQuery& query) { on_usage_query(from, query); }) {
  }

  int run() {
    lock_ = host_.lock("watch", Milliseconds(0));
    if (!lock_) fail("another watch runs on this machine");
    sigset_t signals;
    sigemptyset(&signals);
    for (const int signal : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&signals, signal);
    ::sigprocmask(SIG_BLOCK, &signals, nullptr);
    ::signal(SIGPIPE, SIG_IGN);
    const int signal_fd = ::signalfd(-1, &signals, SFD_CLOEXEC);
    // Memory stays where it is: the disk that it would be paged from may be the one that waits for this
    // process.
    ::mallopt(M_TRIM_THRESHOLD, -1);
    ::mallopt(M_MMAP_MAX, 0);
    if (::mlockall(MCL_CURRENT | MCL_FUTURE) != 0)
      host_.log("memory cannot be locked (" + errno_text(errno) + "): this watch may hang with a disk");
    if (!set_oom_score("-1000"))
      host_.log("the kernel may end this watch when memory is short: " + errno_text(errno));
    while (!stopped_) run_once(signal_fd);
    ::close(signal_fd);
    return leave_all();
  }

 private:
  void run_once(int signals) {
    if (!connected_ && host_.now() >= connect_at_) connect();
    std::vector<pollfd>& poll_fds = poll_fds_;  // kept, so that a turn allocates nothing
    poll_fds.assign({{signals, POLLIN, 0},
                     {fences_.descriptor(), POLLIN, 0},
                     {sync_job_.descriptor(), POLLIN, 0},
                     {superblocks_.descriptor(), POLLIN, 0},
                     {quorum_.descriptor(), POLLIN, 0},
                     {watch_group_.descriptor(), POLLIN, 0},
                     {health_job_.descriptor(), POLLIN, 0}});
    const size_t first_volume = poll_fds.size();
    Milliseconds timeout = connected_ && !names_stale_ && !superblocks_.has_pending() && found_.empty()
                               ? kIdleInterval
                               : kReconnectInterval;
    for (const auto& volume : volumes_) {
      poll_fds.push_back({volume->descriptor(), POLLIN, 0});
      if (connected_) timeout = std::min(timeout, volume->protocol().tick_interval());
    }
    ::poll(poll_fds.data(), poll_fds.size(), static_cast<int>(timeout.count()));
    if (poll_fds[0].revents != 0) handle_signal(signals);
    for (FenceRunner::Result result{}; fences_.next_result(result);) {
      for (const auto& volume : volumes_) volume->on_fence_result(result);
      log_nonblocking("o2member: fencing of node number %u %s\n", result.node,
                      result.success ? "succeeded" : "failed");
    }
    health_job_.request();
    health_job_.update(host_.now());
    if (sync_job_.update(host_.now())) on_sync_finished();
    for (SuperblockReader::Found& found : superblocks_.update(host_.now()))
      found_.push_back(std::move(found));
    if (!connected_) return;
    bool alive = poll_fds[4].revents == 0 || quorum_.dispatch();
    alive = alive && (poll_fds[5].revents == 0 || watch_group_.dispatch());
    for (size_t i = 0; i < volumes_.size() && alive; ++i)
      alive = poll_fds[first_volume + i].revents == 0 || volumes_[i]->dispatch();
    if (!alive) {
      host_.log("corosync is gone; membership stays as it is until it is back");
      disconnect();
      return;
    }
    for (const auto& volume : volumes_) volume->protocol().tick(host_.now());
    if (std::ranges::any_of(volumes_, [](const auto& volume) { return volume->has_unknown_node(); }))
      sync_job_.request();
    if (names_stale_) reload_names();
    if (!found_.empty()) add_volumes();
    if (!ready_notified_ && is_member_of_all_volumes()) {
      ready_notified_ = true;
      const char* socket = std::getenv("NOTIFY_SOCKET");
      if (!notify_ready(socket != nullptr ? socket : ""))
        host_.log("the service manager cannot be told that all is ready: " + errno_text(errno));
    }
  }

  // Every volume that it was told of can be mounted here.
  bool is_member_of_all_volumes() const {
    return volumes_.size() == options_.volumes.size() &&
           std::ranges::all_of(volumes_, [](const auto& volume) { return volume->protocol().is_member(); });
  }

  void handle_signal(int signals) {
    signalfd_siginfo signal{};
    if (::read(signals, &signal, sizeof signal) != static_cast<ssize_t>(sizeof signal)) return;
    stopped_ = signal.ssi_signo != SIGHUP;
    if (stopped_) return;
    host_.log("corosync's nodes are read again");
    sync_job_.request();
  }

  void on_sync_finished() {
    synced_ = true;
    names_stale_ = connected_;
    if (!connected_) connect_at_ = host_.now();
  }

  // Nothing while somebody fills configfs, or where that cannot be known.
  Lock lock_sync() {
    try {
      return host_.lock("sync", Milliseconds(0));
    } catch (const Failure& failure) {
      log_once(last_error_, failure);
      return nullptr;
    }
  }

  // A node that was added to corosync after this watch began.
  void reload_names() {
    const auto guard = lock_sync();
    if (!guard) return;  // somebody is at it: at the next turn
    names_stale_ = false;
    host_.try_or_log([this] {
      const ClusterNodes nodes = corosync_nodes(options_.link);
      for (const auto& volume : volumes_) volume->load_node_names(nodes);
    });
  }

  void on_usage_query(uint32_t from, const UsageQuery& query) {
    const auto watched = std::find_if(volumes_.begin(), volumes_.end(),
                                      [&](const auto& volume) { return volume->uuid() == query.uuid; });
    if (query.type == UsageQuery::Type::not_in_use) {
      if (watched != volumes_.end()) (*watched)->protocol().on_not_in_use(from, query.id, host_.now());
      return;
    }
    // By hand, or by a watch before this one, this node may be a member all the same.
    if (watched == volumes_.end() && !Region(host_, *tree_, query.uuid).has_local_node())
      watch_group_.send({.type = UsageQuery::Type::not_in_use, .id = query.id, .uuid = query.uuid});
  }

  void connect() {
    connect_at_ = host_.now() + kReconnectInterval;
    try {
      const ClusterNodes nodes = corosync_nodes(options_.link);
      if (!synced_) sync_job_.request();
      // With a volume in use configfs has all that it needs, and every moment counts: the others miss this
      // node.
      if (!synced_ && !has_regions()) return;
      const auto guard = host_.lock("sync", Milliseconds(0));
      if (!guard) return;  // somebody is filling it: at the next try
      tree_ = ClusterTree::find(host_, options_.configfs, options_.cluster);
      // Not with a volume in use: to end then would have this node fenced, by just that slot.
      if (options_.uses_sbd && !options_.volumes.empty() && !was_connected_ && !has_regions())
        check_own_slot(host_, tree_->local_node());
      // Quorum first: what a group tells is judged by it.
      quorum_.connect();
      watch_group_.connect();
      for (const auto& volume : volumes_) volume->connect(new_session_id(), nodes);
      if (!volumes_.empty()) log_watching();
      connected_ = true;
      was_connected_ = true;
      last_error_.clear();
    } catch (const Failure& failure) {
      disconnect();
      log_once(last_error_, failure);
      // Whoever starts it reads that; later there are volumes to keep, and the mistake may be taken back.
      if (!was_connected_ && failure.is_config_error()) throw;
    }
  }

  void log_watching() { host_.log("watching " + std::to_string(volumes_.size()) + " volumes"); }
  void log_once(std::string& last, const Failure& failure) {
    if (std::exchange(last, failure.what()) != failure.what()) host_.log(last);
  }

  bool has_regions() {
    return std::ranges::any_of(clusters_below(host_, options_.configfs), [this](const std::string& name) {
      return !regions_of(host_, options_.configfs + "/" + name).empty();
    });
  }

  void disconnect() {
    quorum_.disconnect();
    watch_group_.disconnect();
    for (const auto& volume : volumes_) volume->disconnect();
    connected_ = false;
    synced_ = false;
    names_stale_ = false;
  }

  // Those whose devices could be read meanwhile. What is wrong with one keeps no other back.
  void add_volumes() {
    const auto guard = lock_sync();
    if (!guard) return;  // somebody fills configfs: at the next turn
    const size_t before = volumes_.size();
    for (const SuperblockReader::Found& found : std::exchange(found_, {})) {
      try {
        add(found);
      } catch (const Failure& failure) {
        log_once(last_volume_errors_[found.name], failure);
        // Whoever starts it reads that, unless there are others to keep. The mistake may be taken back.
        if (volumes_.empty() && options_.volumes.size() == 1 && failure.is_config_error()) throw;
        superblocks_.retry(found.name, host_.now());
      }
    }
    if (volumes_.size() > before) log_watching();
  }

  void add(const SuperblockReader::Found& found) {
    found.volume.check(found.name, tree_->name());
    const ClusterNodes nodes = corosync_nodes(options_.link);
    const auto has_unconfirmed_link = [this](uint32_t node) {
      return std::ranges::any_of(
          volumes_, [&](const auto& watched) { return watched->protocol().unconfirmed().test(node); });
    };
    auto volume = std::make_unique<VolumeWatch>(host_, fences_, watch_group_, *tree_, found.volume.uuid,
                                                options_.effective_timeouts(Milliseconds(nodes.token)),
                                                has_unconfirmed_link);
    volume->connect(new_session_id(), nodes);
    volume->protocol().on_quorum_change(quorum_.quorate(), host_.now());
    volumes_.push_back(std::move(volume));
  }

  static uint64_t new_session_id() {
    uint64_t number = 0;
    while (::getrandom(&number, sizeof number, 0) != static_cast<ssize_t>(sizeof number) || number == 0) {
    }
    return number;
  }

  int leave_all() {
    int failures = 0;
    for (const auto& volume : volumes_) failures += volume->leave() ? 0 : 1;
    if (failures > 0)
      host_.log(
          std::to_string(failures) +
          " volumes could not be left; start the watch again, or the others will have this node fenced");
    // One that was never read may be mounted all the same.
    return failures == 0 && !((superblocks_.has_pending() || !found_.empty()) && has_regions()) ? 0 : 1;
  }

  const WatchOptions& options_;
  Host& host_ = system_host();
  Lock lock_;
  FenceRunner fences_;
  RecurringJob sync_job_;
  SuperblockReader superblocks_;
  RecurringJob health_job_;                                ///< has the watch killed when it stops asking
  std::vector<SuperblockReader::Found> found_;             ///< still to be added
  std::map<std::string, std::string> last_volume_errors_;  ///< why, by name
  WatchGroup watch_group_;
  std::optional<ClusterTree> tree_;
  std::vector<std::unique_ptr<VolumeWatch>> volumes_;
  Quorum quorum_{volumes_};
  std::vector<pollfd> poll_fds_;
  Clock::time_point connect_at_{};
  std::string last_error_;
  bool connected_ = false;
  bool was_connected_ = false;
  bool synced_ = false;       ///< configfs was compared with corosync's nodes since corosync is there
  bool names_stale_ = false;  ///< it was since the volumes have looked at it
  bool stopped_ = false;
  bool ready_notified_ = false;
};

}  // namespace

int watch(const WatchOptions& options) {
  // When memory is short the kernel writes to disks to get some, and one of them may wait for this process.
  // Whatever it starts has that from it.
  if (::prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0) != 0)
    log_nonblocking("o2member: this watch may hang with a disk when memory is short: PR_SET_IO_FLUSHER: %s\n",
                    std::strerror(errno));
  return Watch(options).run();
}

}  // namespace o2member
