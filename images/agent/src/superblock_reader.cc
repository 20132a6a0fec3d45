// SPDX-License-Identifier: GPL-2.0-or-later
#include "superblock_reader.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace o2member {

namespace {

constexpr Milliseconds kReadRetryInterval{2000};
constexpr Milliseconds kReadTimeout{60'000};

}  // namespace

struct SuperblockReader::Superblock {
  char uuid[33];
  char cluster[17];
  bool local, uses_non_o2cb_stack, global_heartbeat;

  void set(const Volume& volume) {
    std::strncpy(uuid, volume.uuid.c_str(), sizeof uuid - 1);
    std::strncpy(cluster, volume.cluster.c_str(), sizeof cluster - 1);
    local = volume.local;
    uses_non_o2cb_stack = volume.uses_non_o2cb_stack;
    global_heartbeat = volume.global_heartbeat;
  }
  Volume get() const { return {uuid, local, uses_non_o2cb_stack, global_heartbeat, cluster}; }
};

std::shared_ptr<SuperblockReader::Superblock[]> SuperblockReader::allocate_shared_superblocks(size_t count) {
  const size_t size = std::max<size_t>(count, 1) * sizeof(Superblock);
  void* all = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (all == MAP_FAILED) fail("cannot map shared memory: " + errno_text(errno));
  return {static_cast<Superblock*>(all), [size](Superblock* first) { ::munmap(first, size); }};
}

SuperblockReader::SuperblockReader(const std::vector<std::string>& volumes, const Read& read)
    : superblocks_(allocate_shared_superblocks(volumes.size())),
      // The job receives the device's index in `volumes` instead of its path, because a path may exceed the
      // 63 bytes that JobRunner::submit() accepts.
      runner_(
          [volumes, read, all = superblocks_.get()](const char* at) {
            const size_t number = std::strtoul(at, nullptr, 10);
            const auto volume = read(volumes[number]);
            if (volume) all[number].set(*volume);
            return volume ? 0 : 1;
          },
          kReadTimeout) {
  for (const std::string& name : volumes) devices_.push_back({.name = name});
}

bool SuperblockReader::has_unread_devices() const {
  return std::ranges::any_of(devices_,
                             [](const Device& device) { return device.state != Device::State::read; });
}

std::vector<SuperblockReader::Found> SuperblockReader::update(Clock::time_point now) {
  using State = Device::State;
  std::vector<Found> found;
  JobRunner::Result result{};
  while (runner_.next_result(result)) {
    if (result.node >= devices_.size() || devices_[result.node].state != State::reading) continue;
    Device& device = devices_[result.node];
    device.state = result.success ? State::read : State::unread;
    device.retry_at = now + kReadRetryInterval;
    if (result.success)
      found.push_back({device.name, superblocks_[result.node].get()});
    else if (!std::exchange(device.error_logged, true))
      log_nonblocking("o2member: no OCFS2 volume can be read from %s yet\n", device.name.c_str());
  }
  for (size_t number = 0; number < devices_.size(); ++number) {
    Device& device = devices_[number];
    if (device.state != State::unread || now < device.retry_at) continue;
    if (device.name[0] != '/') {
      device.state = State::read;
      found.push_back({device.name, {.uuid = device.name, .cluster = ""}});
    } else if (runner_.submit(static_cast<uint32_t>(number), 1, std::to_string(number).c_str())) {
      device.state = State::reading;
    }
  }
  return found;
}

void SuperblockReader::retry(const std::string& name, Clock::time_point now) {
  for (Device& device : devices_)
    if (device.name == name && device.state == Device::State::read) {
      device.state = Device::State::unread;
      device.retry_at = now + kReadRetryInterval;
    }
}

}  // namespace o2member
