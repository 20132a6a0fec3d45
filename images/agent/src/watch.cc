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

constexpr Milliseconds kConnectAgain{500};
constexpr Milliseconds kNoHurry{5000};
constexpr Milliseconds kSyncAgain{2000};
constexpr Milliseconds kSyncLimit{120'000};
constexpr Milliseconds kHealthLimit{30'000};

/// Tells all volumes whether this part of the cluster may act.
class Quorum : Pinned {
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
    for (const auto& volume : volumes_) volume->core().quorum(quorate, Clock::now());
  }

  const std::vector<std::unique_ptr<VolumeWatch>>& volumes_;
  quorum_handle_t handle_ = 0;
  bool connected_ = false;
  bool quorate_ = false;
};

// Beside the watch, as a resolver may hang. What is not in step is said; the others can be watched all the
// same.
int sync_round(Host& host, const WatchOptions& options) {
  return host.tries([&] { Sync(host, options).run(corosync_nodes(options.link)); }) ? 0 : 1;
}

int health_round(Host& host, const WatchOptions& options) {
  if (options.devices.empty()) return 0;  // what is mounted here is somebody else's
  try {
    keep_healthy(host, ClusterTree::find(host, options.configfs, options.cluster), options.stall_timeout,
                 corosync_members);
  } catch (const Failure& failure) {
    if (failure.code() == Ocf::generic) host.say(failure.what());  // else there is no cluster yet
  }
  return 0;
}

class Watch {
 public:
  explicit Watch(const WatchOptions& options)
      : options_(options),
        fences_(options.fence, options.fence_limit),
        syncs_([this](const char*) { return sync_round(host_, options_); }, kSyncAgain, kSyncLimit),
        unread_(options.devices, [this](const std::string& device) { return Volume::read(host_, device); }),
        health_([this](const char*) { return health_round(host_, options_); }, kNoHurry, kHealthLimit,
                options.stall_timeout),
        watches_(host_, [this](uint32_t from, const Inquiry& inquiry) { told(from, inquiry); }) {}

  int run() {
    lock_ = host_.lock("watch", Milliseconds(0));
    if (!lock_) fail("another watch runs on this machine");
    sigset_t signals;
    sigemptyset(&signals);
    for (const int signal : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&signals, signal);
    ::sigprocmask(SIG_BLOCK, &signals, nullptr);
    ::signal(SIGPIPE, SIG_IGN);
    const int told = ::signalfd(-1, &signals, SFD_CLOEXEC);
    // Memory stays where it is: the disk that it would be paged from may be the one that waits for this
    // process.
    ::mallopt(M_TRIM_THRESHOLD, -1);
    ::mallopt(M_MMAP_MAX, 0);
    if (::mlockall(MCL_CURRENT | MCL_FUTURE) != 0)
      host_.say("memory cannot be locked (" + errno_text(errno) + "): this watch may hang with a disk");
    if (!set_oom_score("-1000"))
      host_.say("the kernel may end this watch when memory is short: " + errno_text(errno));
    while (!stopped_) turn(told);
    ::close(told);
    return leave_all();
  }

 private:
  void turn(int signals) {
    if (!connected_ && host_.now() >= connect_at_) connect();
    std::vector<pollfd>& ready = ready_;  // kept, so that a turn allocates nothing
    ready.assign({{signals, POLLIN, 0},
                  {fences_.descriptor(), POLLIN, 0},
                  {syncs_.descriptor(), POLLIN, 0},
                  {unread_.descriptor(), POLLIN, 0},
                  {quorum_.descriptor(), POLLIN, 0},
                  {watches_.descriptor(), POLLIN, 0},
                  {health_.descriptor(), POLLIN, 0}});
    const size_t others = ready.size();
    Milliseconds limit =
        connected_ && !learns_ && !unread_.any() && found_.empty() ? kNoHurry : kConnectAgain;
    for (const auto& volume : volumes_) {
      ready.push_back({volume->descriptor(), POLLIN, 0});
      if (connected_) limit = std::min(limit, volume->core().next_look());
    }
    ::poll(ready.data(), ready.size(), static_cast<int>(limit.count()));
    if (ready[0].revents != 0) signalled(signals);
    for (SharedFences::Result result{}; fences_.next(result);) {
      for (const auto& volume : volumes_) volume->fence_ended(result);
      tell("o2member: fencing of node number %u %s\n", result.node, result.success ? "succeeded" : "failed");
    }
    health_.want();
    health_.look(host_.now());
    if (syncs_.look(host_.now())) in_step();
    for (UnreadVolumes::Found& found : unread_.look(host_.now())) found_.push_back(std::move(found));
    if (!connected_) return;
    bool there = ready[4].revents == 0 || quorum_.dispatch();
    there = there && (ready[5].revents == 0 || watches_.dispatch());
    for (size_t i = 0; i < volumes_.size() && there; ++i)
      there = ready[others + i].revents == 0 || volumes_[i]->dispatch();
    if (!there) {
      host_.say("corosync is gone; membership stays as it is until it is back");
      disconnect();
      return;
    }
    for (const auto& volume : volumes_) volume->core().look(host_.now());
    if (std::ranges::any_of(volumes_, [](const auto& volume) { return volume->needs_names(); }))
      syncs_.want();
    if (learns_) learn_names();
    if (!found_.empty()) add_volumes();
    if (!ready_told_ && keeps_all()) {
      ready_told_ = true;
      const char* socket = std::getenv("NOTIFY_SOCKET");
      if (!tell_ready(socket != nullptr ? socket : ""))
        host_.say("the service manager cannot be told that all is ready: " + errno_text(errno));
    }
  }

  // Every volume that it was told of can be mounted here.
  bool keeps_all() const {
    return volumes_.size() == options_.devices.size() &&
           std::ranges::all_of(volumes_, [](const auto& volume) { return volume->core().is_member(); });
  }

  void signalled(int signals) {
    signalfd_siginfo signal{};
    if (::read(signals, &signal, sizeof signal) != static_cast<ssize_t>(sizeof signal)) return;
    stopped_ = signal.ssi_signo != SIGHUP;
    if (stopped_) return;
    host_.say("corosync's nodes are read again");
    syncs_.want();
  }

  void in_step() {
    in_step_ = true;
    learns_ = connected_;
    if (!connected_) connect_at_ = host_.now();
  }

  // Nothing while somebody fills configfs, or where that cannot be known.
  Lock lock_sync() {
    try {
      return host_.lock("sync", Milliseconds(0));
    } catch (const Failure& failure) {
      say_once(said_, failure);
      return nullptr;
    }
  }

  // A node that was added to corosync after this watch began.
  void learn_names() {
    const auto guard = lock_sync();
    if (!guard) return;  // somebody is at it: at the next turn
    learns_ = false;
    host_.tries([this] {
      const ClusterNodes nodes = corosync_nodes(options_.link);
      for (const auto& volume : volumes_) volume->prepare_names(nodes);
    });
  }

  void told(uint32_t from, const Inquiry& inquiry) {
    const auto kept = std::find_if(volumes_.begin(), volumes_.end(),
                                   [&](const auto& volume) { return volume->uuid() == inquiry.uuid; });
    if (inquiry.type == Inquiry::Type::answer) {
      if (kept != volumes_.end()) (*kept)->core().not_kept_by(from, inquiry.number, host_.now());
      return;
    }
    // By hand, or by a watch before this one, this node may be a member all the same.
    if (kept == volumes_.end() && !Region(host_, *tree_, inquiry.uuid).has_own())
      watches_.send({.type = Inquiry::Type::answer, .number = inquiry.number, .uuid = inquiry.uuid});
  }

  void connect() {
    connect_at_ = host_.now() + kConnectAgain;
    try {
      const ClusterNodes nodes = corosync_nodes(options_.link);
      if (!in_step_) syncs_.want();
      // With a volume in use configfs has all that it needs, and every moment counts: the others miss this
      // node.
      if (!in_step_ && !any_regions()) return;
      const auto guard = host_.lock("sync", Milliseconds(0));
      if (!guard) return;  // somebody is filling it: at the next try
      tree_ = ClusterTree::find(host_, options_.configfs, options_.cluster);
      // Not with a volume in use: to end then would have this node fenced, by just that slot.
      if (options_.by_sbd && !options_.devices.empty() && !was_connected_ && !any_regions())
        check_own_slot(host_, tree_->own());
      // Quorum first: what a group tells is judged by it.
      quorum_.connect();
      watches_.connect();
      for (const auto& volume : volumes_) volume->connect(session(), nodes);
      if (!volumes_.empty()) say_watching();
      connected_ = true;
      was_connected_ = true;
      said_.clear();
    } catch (const Failure& failure) {
      disconnect();
      say_once(said_, failure);
      // Whoever starts it reads that; later there are volumes to keep, and the mistake may be taken back.
      if (!was_connected_ && failure.is_mistake()) throw;
    }
  }

  void say_watching() { host_.say("watching " + std::to_string(volumes_.size()) + " volumes"); }
  void say_once(std::string& last, const Failure& failure) {
    if (std::exchange(last, failure.what()) != failure.what()) host_.say(last);
  }

  bool any_regions() {
    return std::ranges::any_of(clusters_below(host_, options_.configfs), [this](const std::string& name) {
      return !regions_of(host_, options_.configfs + "/" + name).empty();
    });
  }

  void disconnect() {
    quorum_.disconnect();
    watches_.disconnect();
    for (const auto& volume : volumes_) volume->disconnect();
    connected_ = false;
    in_step_ = false;
    learns_ = false;
  }

  // Those whose devices could be read meanwhile. What is wrong with one keeps no other back.
  void add_volumes() {
    const auto guard = lock_sync();
    if (!guard) return;  // somebody fills configfs: at the next turn
    const size_t before = volumes_.size();
    for (const UnreadVolumes::Found& found : std::exchange(found_, {})) {
      try {
        add(found);
      } catch (const Failure& failure) {
        say_once(refused_[found.name], failure);
        // Whoever starts it reads that, unless there are others to keep. The mistake may be taken back.
        if (volumes_.empty() && options_.devices.size() == 1 && failure.is_mistake()) throw;
        unread_.again(found.name, host_.now());
      }
    }
    if (volumes_.size() > before) say_watching();
  }

  void add(const UnreadVolumes::Found& found) {
    found.volume.check(found.name, tree_->name());
    const ClusterNodes nodes = corosync_nodes(options_.link);
    const auto unconfirmed = [this](uint32_t node) {
      return std::ranges::any_of(volumes_,
                                 [&](const auto& one) { return one->core().unconfirmed().test(node); });
    };
    auto volume =
        std::make_unique<VolumeWatch>(host_, fences_, watches_, *tree_, found.volume.uuid,
                                      options_.patience_with(Milliseconds(nodes.token)), unconfirmed);
    volume->connect(session(), nodes);
    volume->core().quorum(quorum_.quorate(), host_.now());
    volumes_.push_back(std::move(volume));
  }

  static uint64_t session() {
    uint64_t number = 0;
    while (::getrandom(&number, sizeof number, 0) != static_cast<ssize_t>(sizeof number) || number == 0) {
    }
    return number;
  }

  int leave_all() {
    int left = 0;
    for (const auto& volume : volumes_) left += volume->leave() ? 0 : 1;
    if (left > 0)
      host_.say(
          std::to_string(left) +
          " volumes could not be left; start the watch again, or the others will have this node fenced");
    // One that was never read may be mounted all the same.
    return left == 0 && !((unread_.any() || !found_.empty()) && any_regions()) ? 0 : 1;
  }

  const WatchOptions& options_;
  Host& host_ = system_host();
  Lock lock_;
  SharedFences fences_;
  Rounds syncs_;
  UnreadVolumes unread_;
  Rounds health_;                               ///< has the watch killed when it stops asking
  std::vector<UnreadVolumes::Found> found_;     ///< still to be added
  std::map<std::string, std::string> refused_;  ///< why, by name
  WatchGroup watches_;
  std::optional<ClusterTree> tree_;
  std::vector<std::unique_ptr<VolumeWatch>> volumes_;
  Quorum quorum_{volumes_};
  std::vector<pollfd> ready_;
  Clock::time_point connect_at_{};
  std::string said_;
  bool connected_ = false;
  bool was_connected_ = false;
  bool in_step_ = false;  ///< configfs was compared with corosync's nodes since corosync is there
  bool learns_ = false;   ///< it was since the volumes have looked at it
  bool stopped_ = false;
  bool ready_told_ = false;
};

}  // namespace

int watch(const WatchOptions& options) {
  // When memory is short the kernel writes to disks to get some, and one of them may wait for this process.
  // Whatever it starts has that from it.
  if (::prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0) != 0)
    tell("o2member: this watch may hang with a disk when memory is short: PR_SET_IO_FLUSHER: %s\n",
         std::strerror(errno));
  return Watch(options).run();
}

}  // namespace o2member
