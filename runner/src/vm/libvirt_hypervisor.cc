// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/libvirt_hypervisor.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <list>

#include "base/files/paths.h"
#include "base/process/cpu_time.h"
#include "base/process/host_limits.h"
#include "base/process/process.h"
#include "base/process/signals.h"
#include "base/text/strings.h"
#include "base/time/lab_clock.h"
#include "vm/clock_library.h"
#include "vm/disk_resize.h"
#include "vm/domain_xml.h"
#include "vm/gdb_stub.h"
#include "vm/guest_ram.h"
#include "vm/libvirt_connection.h"
#include "vm/libvirt_events.h"
#include "vm/saved_devices.h"

namespace o2lab {

namespace {

/// The first version of struct sched_attr (include/uapi/linux/sched/types.h); the C library does not have it.
struct SchedAttributes {
  uint32_t size;
  uint32_t policy;
  uint64_t flags;
  int32_t nice;
  uint32_t priority;
  uint64_t runtime;
  uint64_t deadline;
  uint64_t period;
};

/// Gives the threads of `process`, and threads that they start, time slices of 10 ms, and stops them from
/// preempting others on wakeup (sched_setattr(2), SCHED_BATCH; custom time slices need Linux 6.12). Ignores
/// errors.
/// A TCG guest starts each time slice with cold caches: fifteen busy guests on two cores do 2.5 times as much
/// work as with Linux's default slices.
/// With `skip_main_thread`, the main thread is left unchanged. That thread runs QEMU's timers, and a fast lab
/// clock multiplies their delays.
void set_long_time_slices(pid_t process, bool skip_main_thread) {
  std::error_code ended;
  fs::directory_iterator thread(fmt::format("/proc/{}/task", process), ended);
  for (; !ended && thread != fs::directory_iterator(); thread.increment(ended)) {
    const int id = std::atoi(thread->path().filename().c_str());
    if (skip_main_thread && id == process) continue;
    SchedAttributes attributes{};
    if (::syscall(SYS_sched_getattr, id, &attributes, sizeof attributes, 0) != 0 ||
        attributes.policy != SCHED_OTHER)
      continue;
    attributes.policy = SCHED_BATCH;
    attributes.runtime = 10'000'000;
    ::syscall(SYS_sched_setattr, id, &attributes, 0);
  }
}

// Kills QEMU before libvirt has to. libvirt sends SIGTERM and checks every 0.2 s whether QEMU has exited
// (virProcessKillPainfullyDelay), but does not wait if QEMU is already gone and reaped. SIGKILL also matches
// a power cut: nothing is flushed.
void kill_qemu(pid_t pid) {
  const UniqueFd process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  if (pid <= 0 || !process || ::syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr, 0) != 0)
    return;
  pollfd ended{process.get(), POLLIN, 0};
  ::poll(&ended, 1, 1000);
  // A readable pidfd means that the process is dead but not yet reaped, which the supervisor does next.
  for (int tries = 0; tries < 20 && ::kill(pid, 0) == 0; ++tries) ::poll(nullptr, 0, 1);
}

/// Opens the file with the guest's RAM. A guest without such a file gets an anonymous one, if the host
/// allows.
UniqueFd open_guest_ram(NodeSpec& spec) {
  if (!spec.memory_file.empty()) return UniqueFd(::open(spec.memory_file.c_str(), O_RDONLY | O_CLOEXEC));
  const uint64_t bytes = uint64_t{spec.memory_mib} << 20;
  if (rlimit limit{}; ::getrlimit(RLIMIT_FSIZE, &limit) != 0 || limit.rlim_cur < bytes) return {};
  UniqueFd ram(::memfd_create("o2lab-guest", MFD_CLOEXEC));
  if (!ram || ::ftruncate(ram.get(), static_cast<off_t>(bytes)) != 0) return {};
  spec.memory_file = "/proc" / fs::read_symlink("/proc/self") / "fd" / std::to_string(ram.get());
  return ram;
}

class LibvirtDomain : public Domain, public GdbStub, public GuestRam {
 public:
  LibvirtDomain(DomainHandle handle, std::string name, pid_t pid, bool local, LibvirtEvents& events,
                UniqueFd ram)
      : handle_(std::move(handle)),
        name_(std::move(name)),
        pid_(pid),
        local_(local),
        events_(events),
        ram_(std::move(ram)) {}
  ~LibvirtDomain() override {
    try {
      destroy();
    } catch (const Error& e) {
      fmt::print(stderr, "o2lab: {}\n", e.what());
    }
  }

  const std::string& name() const override { return name_; }
  UniqueFd take_ram() final {
    const std::lock_guard lock(ram_mutex_);
    return std::move(ram_);
  }
  void destroy() override {
    take_ram();
    // A daemon that was killed leaves its QEMUs running.
    if (!local_ && virConnectIsAlive(virDomainGetConnect(handle_.get())) != 1 &&
        process_is_running(pid_, started_))
      kill_qemu(pid_);
    if (ended_) return;
    sample_cpu_time();
    events_.expect_destroy(name_);
    if (local_)
      kill_qemu(pid_);
    else if (pid_ > 0)
      ::kill(pid_, SIGCONT);  // libvirt sends SIGTERM first, which a stopped process does not handle
    if (virDomainDestroy(handle_.get()) < 0 && active()) fail_libvirt(name_, "destroy it");
    ended_ = true;
  }
  void suspend() override { check(virDomainSuspend(handle_.get()), "suspend it"); }
  bool is_paused() override {
    int state = VIR_DOMAIN_NOSTATE;
    return !ended_ && virDomainGetState(handle_.get(), &state, nullptr, 0) == 0 && state == VIR_DOMAIN_PAUSED;
  }
  void resume() override { check(virDomainResume(handle_.get()), "resume it"); }
  void inject_nmi() override { check(virDomainInjectNMI(handle_.get(), 0), "inject an NMI"); }
  void dump_memory(const fs::path& file) override {
    check(virDomainCoreDumpWithFormat(handle_.get(), file.c_str(), VIR_DOMAIN_CORE_DUMP_FORMAT_KDUMP_ZLIB,
                                      VIR_DUMP_MEMORY_ONLY),
          "dump its memory");
  }
  void save_devices(const fs::path& file) override { o2lab::save_devices(handle_.get(), name_, file); }
  void grow_disk(size_t index, const Disk& disk) override {
    resize_nbd_disk(QmpMonitor(handle_.get(), name_), index, disk);
  }
  void start_gdb_stub(const fs::path& socket) override {
    if (has_gdb_stub_) return;
    const QmpMonitor monitor(handle_.get(), name_);
    const nlohmann::json address{{"type", "unix"}, {"data", {{"path", socket.native()}}}};
    const nlohmann::json backend{{"type", "socket"},
                                 {"data", {{"addr", address}, {"server", true}, {"wait", false}}}};
    monitor.execute("chardev-add", {{"id", "o2lab-gdb"}, {"backend", backend}});
    // QMP has no command for the stub, and the human monitor reports errors only as text.
    const std::string reply =
        monitor.execute("human-monitor-command", {{"command-line", "gdbserver chardev:o2lab-gdb"}})
            .get<std::string>();
    if (!contains(reply, "Waiting for gdb connection"))
      fail(ErrorKind::environment, "{}: QEMU cannot start its gdb stub: {}", name_,
           trimmed(first_line(reply)));
    has_gdb_stub_ = true;
  }
  // libvirt learns of a stop from an event, which may not have arrived yet, so resume() could refuse.
  void leave_debug_stop() override { QmpMonitor(handle_.get(), name_).execute("cont"); }
  bool active() override {
    if (!ended_ && virDomainIsActive(handle_.get()) != 1) ended_ = true;
    return !ended_;
  }
  pid_t pid() override { return pid_; }
  Duration cpu_time() override {
    if (!ended_) sample_cpu_time();
    return Duration(cpu_ns_.load());
  }

 private:
  void check(int result, const char* what) const {
    if (result < 0) fail_libvirt(name_, what, handle_.get());
  }
  void sample_cpu_time() {
    virDomainInfo info{};
    // Avoid calling libvirt if the pid is known, because this method also runs on libvirt's event thread when
    // a guest has ended.
    if (pid_ > 0) {
      if (const auto used = cpu_time_of(pid_)) cpu_ns_ = used->count();
    } else if (virDomainGetInfo(handle_.get(), &info) == 0 && info.cpuTime != 0) {
      cpu_ns_ = static_cast<Duration::rep>(info.cpuTime);
    }
  }

  DomainHandle handle_;
  std::string name_;
  pid_t pid_;
  unsigned long long started_ = process_start_ticks(pid_);
  bool local_;
  LibvirtEvents& events_;
  std::mutex ram_mutex_;
  UniqueFd ram_;
  std::atomic<bool> ended_ = false;
  std::atomic<bool> has_gdb_stub_ = false;
  std::atomic<Duration::rep> cpu_ns_ = 0;
};

void require_readable(const std::string& who, const char* what, const fs::path& file, const char* remedy) {
  if (!file.empty() && ::access(file.c_str(), R_OK) != 0)
    fail(ErrorKind::input, "{}: {} {} cannot be read: {}: {}", who, what, file.native(), std::strerror(errno),
         remedy);
}

class LibvirtHypervisor : public Hypervisor {
 public:
  explicit LibvirtHypervisor(const LibvirtOptions& options)
      : embedded_(options.uri.empty()), runtime_dir_(options.runtime_dir) {
    const fs::path root = options.runtime_dir / "libvirt";
    redirect_libvirt_messages(options.runtime_dir / "libvirt.log");
    if (embedded_) {
      keep_nodes_in_own_cgroup();
      prepare_embedded_driver_root(root, options.capabilities_cache_dir.empty()
                                             ? cache_dir() / "libvirt-cache"
                                             : options.capabilities_cache_dir);
      pid_dir_ = root / "run/qemu";
    } else if (options.uri == "qemu:///system") {
      pid_dir_ = "/run/libvirt/qemu";
    } else if (const char* runtime = std::getenv("XDG_RUNTIME_DIR");
               options.uri == "qemu:///session" && runtime) {
      pid_dir_ = fs::path(runtime) / "libvirt/qemu/run";
    }
    loop_ = std::make_unique<LibvirtEventLoop>();
    uri_ = embedded_ ? embedded_driver_uri(root) : options.uri;
    connect();
    if (!embedded_) user_ = qemu_user(connections_.back().handle.get());
  }

  std::unique_ptr<Domain> create(const NodeSpec& spec) override {
    require_readable(spec.name, "kernel", spec.kernel, "run `make kernel`");
    require_readable(spec.name, "initrd", spec.initrd, "run `make kernel`");
    require_readable(spec.name, "modules image", spec.modules_image, "run `make kernel`");
    require_readable(spec.name, "root image", spec.root_image, "run `make image`");
    require_readable(spec.name, "saved devices", spec.saved_devices, "run with --fresh");
    // The embedded driver does not support VIR_DOMAIN_START_AUTODESTROY. The supervisor process kills its
    // QEMUs instead.
    const bool restored = !spec.saved_devices.empty();
    const unsigned flags = (embedded_ ? 0U : static_cast<unsigned>(VIR_DOMAIN_START_AUTODESTROY)) |
                           (restored ? static_cast<unsigned>(VIR_DOMAIN_START_PAUSED) : 0U);
    const Connection& connection = connected();
    NodeSpec complete = with_preloadable_library(spec);
    // The QEMU of a daemon may not be allowed to open the files of this process.
    UniqueFd ram = embedded_ ? open_guest_ram(complete) : UniqueFd();
    const std::string xml = domain_xml(complete, user_, restricted_cpu_list());
    DomainHandle handle(virDomainCreateXML(connection.handle.get(), xml.c_str(), flags));
    const bool is_attached = take_clock_attachment(spec.number);
    if (!handle) fail_libvirt(spec.name, "start it");
    const fs::path pid_file = pid_dir_.empty() ? fs::path() : pid_dir_ / (spec.name + ".pid");
    const auto pid = static_cast<pid_t>(std::atol(read_file_or_empty(pid_file).c_str()));
    // Set the scheduling policy on QEMU's threads directly, not by inheritance from this thread. libvirt also
    // starts threads of the runner from this thread, and these need the default policy to report a node's end
    // promptly.
    if (spec.accel == Accel::tcg && pid > 0) set_long_time_slices(pid, !spec.clock.file.empty());
    virDomainPtr domain = handle.get();
    // Create the object first, so that the domain is destroyed if its state cannot be loaded.
    auto created = std::make_unique<LibvirtDomain>(std::move(handle), spec.name, pid, embedded_,
                                                   *connection.events, std::move(ram));
    // The dynamic linker only warns of a library that it cannot preload.
    if (!spec.clock.file.empty() && !is_attached)
      fail(ErrorKind::environment,
           "node{}: QEMU has not attached to the lab clock: check that it can load {}, or use --clock real",
           spec.number, spec.clock.library.native());
    if (restored) load_devices(domain, spec.name, spec.saved_devices);
    return created;
  }

  std::string version() override {
    unsigned long library = 0;
    unsigned long qemu = 0;
    if (virGetVersion(&library, nullptr, nullptr) < 0 ||
        virConnectGetVersion(connected().handle.get(), &qemu) < 0)
      fail_libvirt("libvirt", "query the versions");
    const auto text = [](unsigned long v) {
      return fmt::format("{}.{}.{}", v / 1'000'000, v / 1'000 % 1'000, v % 1'000);
    };
    return fmt::format("libvirt {}, QEMU {}", text(library), text(qemu));
  }

  bool was_disconnected() override {
    const std::lock_guard lock(mutex_);
    check_connection();
    return std::exchange(disconnected_, false);
  }

  void on_event(Listener listener) override {
    const std::lock_guard lock(mutex_);
    listener_ = std::move(listener);
    connections_.back().events->on_event(listener_);
  }

 private:
  struct Connection {
    ConnectionHandle handle;
    std::unique_ptr<LibvirtEvents> events;
    bool ended = false;
  };

  NodeSpec with_preloadable_library(NodeSpec spec) const {
    if (needs_clock_library(spec))
      spec.clock.library =
          preloadable_path(spec.clock.library.empty() ? clock_library() : spec.clock.library, runtime_dir_);
    return spec;
  }

  void connect() {
    ConnectionHandle handle = open_connection(uri_);
    // Detects a hanging daemon after 3 intervals of 5 s. The embedded driver does not support this.
    if (!embedded_) virConnectSetKeepAlive(handle.get(), 5, 3);
    auto events = std::make_unique<LibvirtEvents>(handle.get());
    events->on_event(listener_);
    connections_.push_back({std::move(handle), std::move(events)});
  }

  /// Checks the connection with a request, because libvirt's close callback may arrive after the guests have
  /// ended.
  void check_connection() {
    Connection& last = connections_.back();
    if (!embedded_ && !last.ended && virConnectNumOfDomains(last.handle.get()) < 0)
      disconnected_ = last.ended = true;
  }

  const Connection& connected() {
    const std::lock_guard lock(mutex_);
    check_connection();
    if (connections_.back().ended) reconnect();
    return connections_.back();
  }

  /// Throws ErrorKind::environment, which ends the run, if the daemon does not come back within 60 s.
  void reconnect() {
    if (!reconnect_deadline_) reconnect_deadline_ = Deadline::in_host_time(60s);
    for (pollfd stop{stop_signal_fd(), POLLIN, 0};;) {
      try {
        connect();
        reconnect_deadline_.reset();
        return;
      } catch (const Error&) {
        if (reconnect_deadline_->passed() || ::poll(&stop, 1, 200) > 0) throw;
      }
    }
  }

  bool embedded_;
  fs::path runtime_dir_;
  std::string uri_;
  QemuUser user_;
  fs::path pid_dir_;
  std::mutex mutex_;
  Listener listener_;
  /// the last connection is the current one; earlier ones are kept because domains may still refer to them
  std::list<Connection> connections_;
  bool disconnected_ = false;
  /// how long to wait for the libvirt daemon to return; shared by all nodes
  std::optional<Deadline> reconnect_deadline_;
  std::unique_ptr<LibvirtEventLoop>
      loop_;  // destroyed first, so that no callback runs while its target is being destroyed
};

}  // namespace

std::unique_ptr<Hypervisor> make_libvirt_hypervisor(const LibvirtOptions& options) {
  return std::make_unique<LibvirtHypervisor>(options);
}

}  // namespace o2lab
