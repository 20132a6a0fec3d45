// SPDX-License-Identifier: GPL-2.0-or-later
#include "net/switch.h"

#include <fmt/format.h>
#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <mutex>
#include <utility>

#include "base/clock.h"
#include "base/error.h"

namespace o2lab {

namespace {

constexpr uint64_t kEpollTagStop = UINT64_MAX;
constexpr uint64_t kEpollTagTimer = UINT64_MAX - 1;
constexpr Duration kCaptureFlushInterval = 1s;

void add_to_epoll(const UniqueFd& epoll, int fd, uint64_t tag) {
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.u64 = tag;
  if (::epoll_ctl(epoll.get(), EPOLL_CTL_ADD, fd, &event) != 0) fail_errno("epoll_ctl");
}

std::string name_of_node(int node) {
  return fmt::format("node{}", node);
}

}  // namespace

Switch::Switch(EventLog* log, fs::path sockets)
    : log_(log), socket_dir_(std::move(sockets)), epoll_(::epoll_create1(EPOLL_CLOEXEC)) {
  if (!epoll_) fail_errno("epoll_create1");
  add_to_epoll(epoll_, stop_.get(), kEpollTagStop);
  add_to_epoll(epoll_, delayed_frames_.fd(), kEpollTagTimer);
  thread_ = std::thread([this] { run(); });
}

Switch::~Switch() {
  stop_.raise();
  thread_.join();
  std::error_code ignored;
  for (const auto& port : ports_) fs::remove(port->socket.path(), ignored);
}

Port Switch::add_port(int node) {
  if (node < 1) fail(ErrorKind::input, "node {}: nodes are numbered from 1", node);
  const std::lock_guard lock(mutex_);
  for (const auto& other : ports_)
    if (other->node == node) fail(ErrorKind::input, "node {} already has a switch port", node);
  auto added = std::make_unique<PortState>(
      node, PortSocket(socket_dir_ / (name_of_node(node) + ".net"), epoll_.get(), ports_.size()));
  for (const auto& other : ports_) other->links.emplace_back();
  added->links.resize(ports_.size() + 1);
  if (capture_) added->capture_interface = capture_->add_interface(name_of_node(node));
  ports_.push_back(std::move(added));
  return {node, ports_.back()->socket.path()};
}

Port Switch::port(int node) const {
  const std::lock_guard lock(mutex_);
  const PortState& state = *ports_[port_index_of(node)];
  return {node, state.socket.path()};
}

size_t Switch::port_index_of(int node) const {
  for (size_t i = 0; i < ports_.size(); ++i)
    if (ports_[i]->node == node) return i;
  fail(ErrorKind::input, "node {} has no port on the cluster switch", node);
}

Switch::LinkState& Switch::link(int from, int to) const {
  if (from == to) fail(ErrorKind::input, "node {}: a node has no link to itself", from);
  return ports_[port_index_of(from)]->links[port_index_of(to)];
}

void Switch::set_seed(uint64_t seed) {
  const std::lock_guard lock(mutex_);
  seed_ = seed;
}

void Switch::set_policy(int from, int to, const LinkPolicy& policy) {
  check(policy);
  nlohmann::json fields = policy;
  fields["from"] = from;
  fields["to"] = to;
  {
    const std::lock_guard lock(mutex_);
    LinkState& changed = link(from, to);
    if (changed.link.policy() == policy) return;
    std::seed_seq seed{seed_ & UINT32_MAX, seed_ >> 32, static_cast<uint64_t>(from),
                       static_cast<uint64_t>(to)};
    changed.link.set(policy, seed);
    if (policy.uses_randomness()) fields["seed"] = seed_;
    if (const size_t dropped = drop_delayed_frames(port_index_of(from), port_index_of(to)))
      fields["dropped_held"] = dropped;
  }
  if (log_ != nullptr) log_->add(from, event_type::kLinkPolicy, std::move(fields));
}

void Switch::clear_policies() {
  std::vector<std::pair<int, int>> pairs;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& from : ports_)
      for (size_t to = 0; to < from->links.size(); ++to)
        if (from->links[to].link.has_faults()) pairs.emplace_back(from->node, ports_[to]->node);
  }
  for (const auto& [from, to] : pairs) set_policy(from, to, {});
}

PortStats Switch::port_stats(int node) const {
  const std::lock_guard lock(mutex_);
  return ports_[port_index_of(node)]->stats;
}

LinkStats Switch::pair_stats(int from, int to) const {
  const std::lock_guard lock(mutex_);
  return link(from, to).link.stats;
}

void Switch::start_capture(const fs::path& file) {
  stop_capture();
  auto capture = std::make_unique<PcapngWriter>(file);
  {
    const std::lock_guard lock(mutex_);
    for (const auto& port : ports_)
      port->capture_interface = capture->add_interface(name_of_node(port->node));
    capture_ = std::move(capture);
    last_flush_ = Clock::now();
  }
  if (log_ != nullptr) log_->add(0, event_type::kCaptureStarted, {{"file", file.native()}});
}

void Switch::stop_capture() {
  std::unique_ptr<PcapngWriter> capture;
  {
    const std::lock_guard lock(mutex_);
    capture = std::move(capture_);
  }
  if (!capture) return;
  capture->flush();
  if (log_ == nullptr) return;
  if (capture->error().empty())
    log_->add(0, event_type::kCaptureStopped);
  else
    log_->add(0, event_type::kCaptureFailed, {{"error", capture->error()}});
}

void Switch::set_frame_observer(std::function<void(Frame)> observer) {
  const std::lock_guard lock(mutex_);
  frame_observer_ = std::move(observer);
}

void Switch::set_frame_filter(FrameFilter filter) {
  const std::lock_guard lock(mutex_);
  frame_filter_ = std::move(filter);
}

void Switch::inject_frame(int from, Frame frame) {
  const std::lock_guard lock(mutex_);
  const size_t in = port_index_of(from);
  route(in, frame, Clock::now());
  send_queued_frames(*ports_[in]);
  delayed_frames_.arm_timer();
}

void Switch::run() noexcept {
  std::array<epoll_event, 32> events{};
  int timeout_ms = -1;
  for (;;) {
    const int n = ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), timeout_ms);
    std::string failed;
    {
      const std::lock_guard lock(mutex_);
      for (int i = 0; i < n; ++i) {
        const uint64_t tag = events[static_cast<size_t>(i)].data.u64;
        if (tag == kEpollTagStop) {
          capture_.reset();
          return;
        }
        if (tag == kEpollTagTimer)
          send_due_frames();
        else
          forward_from_port(tag);
      }
      delayed_frames_.arm_timer();
      flush_capture();
      // Wake up every second only while the capture has data to write.
      timeout_ms = capture_ && capture_->pending() ? 1000 : -1;
      failed.swap(capture_error_);
    }
    if (!failed.empty() && log_ != nullptr) log_->add(0, event_type::kCaptureFailed, {{"error", failed}});
  }
}

void Switch::forward_from_port(size_t index) {
  PortState& port = *ports_[index];
  const std::span<const Frame> frames = port.socket.serve();
  const TimePoint now = Clock::now();
  for (const Frame frame : frames) {
    if (frame.size() < kEthernetHeaderBytes) {
      ++port.stats.runts;
    } else {
      ++port.stats.frames;
      port.stats.bytes += frame.size();
      if (frame_observer_) frame_observer_(frame);
      filter_and_route(index, frame, now);
    }
  }
  send_queued_frames(port);
}

void Switch::filter_and_route(size_t in, Frame frame, TimePoint now) {
  PortState& from = *ports_[in];
  const auto replacement = frame_filter_ ? frame_filter_(from.node, frame) : std::nullopt;
  if (!replacement) return route(in, frame, now);
  if (!replacement->empty()) {
    route(in, *replacement, now);
    send_queued_frames(from);  // the queue only refers to the bytes
  }
  if (capture_) capture_->add_frame(from.capture_interface, to_ns(now), frame, kStoppedFrameComment);
}

void Switch::route(size_t in, Frame frame, TimePoint now) {
  PortState& from = *ports_[in];
  macs_.learn(source_of(frame), in);
  std::string comment;
  if (const size_t* known = macs_.find(destination_of(frame))) {
    if (*known != in) forward_to_port(in, *known, frame, now, comment);
  } else {
    for (size_t to = 0; to < ports_.size(); ++to)
      if (to != in) forward_to_port(in, to, frame, now, comment);
  }
  if (capture_) capture_->add_frame(from.capture_interface, to_ns(now), frame, comment);
}

void Switch::send(Link& link, size_t to, std::span<const Frame> frames) {
  const PortSocket::Sent sent = ports_[to]->socket.send(frames);
  link.stats.frames += sent.frames;
  link.stats.bytes += sent.bytes;
  link.stats.dropped_other += frames.size() - sent.frames;
}

void Switch::send_queued_frames(PortState& from) {
  for (size_t to = 0; to < ports_.size(); ++to) {
    std::vector<Frame>& out = ports_[to]->out;
    if (out.empty()) continue;
    send(from.links[to].link, to, out);
    out.clear();
    from.links[to].modified_frames.clear();
  }
}

void Switch::flush_capture() {
  if (!capture_) return;
  const TimePoint now = Clock::now();
  if (now - last_flush_ >= kCaptureFlushInterval) {
    capture_->flush();
    last_flush_ = now;
  }
  if (capture_->error().empty()) return;
  capture_error_ = capture_->error();
  capture_.reset();
}

HeldFrames::Id Switch::delay_frame(size_t in, size_t to, Frame frame, TimePoint due) {
  ports_[in]->links[to].link.held_bytes += frame.size();
  return delayed_frames_.add(due, {in, to, {frame.begin(), frame.end()}});
}

void Switch::queue_modified_frame(size_t in, size_t to, std::vector<std::byte> bytes) {
  std::vector<std::vector<std::byte>>& modified_frames = ports_[in]->links[to].modified_frames;
  modified_frames.push_back(std::move(bytes));
  ports_[to]->out.emplace_back(modified_frames.back());
}

void Switch::apply_policy(size_t in, size_t to, Frame frame, TimePoint now, std::string& comment) {
  LinkState& state = ports_[in]->links[to];
  FrameDecision fate = state.link.decide(frame, now, !state.reordered);
  if (capture_)
    if (const std::string text = fate.text(); !text.empty())
      comment += fmt::format("{}{} to node{}", comment.empty() ? "" : ", ", text, ports_[to]->node);
  if (fate.copies == 0) return;
  // A flooded frame may be meant for a node whose link has no fault.
  if (!fate.reply.empty() && macs_.find(destination_of(frame)) != nullptr) {
    const Frame reply(fate.reply);
    send(ports_[to]->links[in].link, in, {&reply, 1});
  }
  const bool is_modified = !fate.bytes.empty();
  if (fate.reordered) {
    state.reordered_due = now + fate.wait[0];
    state.reordered =
        delay_frame(in, to, is_modified ? Frame(fate.bytes) : frame, state.reordered_due + kMaxReorderDelay);
    return;
  }
  for (size_t i = 0; i < fate.copies; ++i) {
    if (fate.wait[i] > 0s)
      delay_frame(in, to, is_modified ? Frame(fate.bytes) : frame, now + fate.wait[i]);
    else if (is_modified)
      queue_modified_frame(in, to, fate.bytes);
    else
      ports_[to]->out.push_back(frame);
  }
  if (state.reordered) release_reordered_frame(in, to, now, now + fate.wait[0]);
}

void Switch::release_reordered_frame(size_t in, size_t to, TimePoint now, TimePoint due) {
  LinkState& state = ports_[in]->links[to];
  const HeldFrames::Id id = *state.reordered;
  state.reordered.reset();
  due = std::max(due, state.reordered_due);
  if (due > now) {
    delayed_frames_.move(id, due);
    return;
  }
  HeldFrame frame = delayed_frames_.take(id);
  state.link.held_bytes -= frame.bytes.size();
  queue_modified_frame(in, to, std::move(frame.bytes));
}

void Switch::send_due_frames() {
  delayed_frames_.acknowledge_timer();
  const TimePoint now = Clock::now();
  while (auto next = delayed_frames_.take_due(now)) {
    const auto& [id, held] = *next;
    LinkState& state = ports_[held.from]->links[held.to];
    state.link.held_bytes -= held.bytes.size();
    if (state.reordered == id) state.reordered.reset();
    const Frame frame(held.bytes);
    send(state.link, held.to, {&frame, 1});
  }
}

size_t Switch::drop_delayed_frames(size_t from, size_t to) {
  LinkState& state = ports_[from]->links[to];
  const size_t dropped = delayed_frames_.drop(from, to);
  state.reordered.reset();
  state.link.held_bytes = 0;
  state.link.stats.dropped_held += dropped;
  return dropped;
}

}  // namespace o2lab
