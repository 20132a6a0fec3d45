// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/sbd_record.h"

#include <algorithm>
#include <cstring>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/node_name.h"

namespace o2lab {

namespace {

constexpr std::string_view kSbdHeaderMagic = "SBD_SBD_";  // magic at the start of the header

struct NodeDiskRequest {
  int node = 0;
  int volume = 0;
  const DiskRequest* request = nullptr;
};

uint32_t read_big_endian_u32(const std::vector<std::byte>& from, size_t offset) {
  uint32_t out = 0;
  for (size_t i = 0; i < 4; ++i) out = out << 8 | std::to_integer<uint32_t>(from.at(offset + i));
  return out;
}

std::string read_c_string_at(const std::vector<std::byte>& from, size_t offset) {
  std::string out;
  for (; offset < from.size() && from[offset] != std::byte{0}; ++offset)
    out += std::to_integer<char>(from[offset]);
  return out;
}

/// State of one sbd disk, rebuilt from its writes.
class SbdDisk {
 public:
  /// Processes a completed disk request. A write of a new sbd message adds the message to `out`. A read of an
  /// existing message records when its receiver read it.
  void process(const NodeDiskRequest& access, std::vector<SbdMessage>& out) {
    const DiskRequest& request = *access.request;
    if (request.kind == DiskRequest::Kind::read) return mark_read(access, out);
    if (request.offset == 0) return read_header(request);
    const std::vector<std::byte>& content = request.content;
    if (sector_bytes_ == 0 || content.size() != sector_bytes_ || request.offset % sector_bytes_ != 0) return;
    const uint64_t sector = request.offset / sector_bytes_;
    const uint64_t slot = (sector - 1) / 2;
    if (slot >= slots_) return;
    if (sector % 2 == 1) {
      names_[slot] = content[0] == std::byte{0} ? "" : read_c_string_at(content, 1);
      return;
    }
    mailboxes_.erase(slot);
    const auto kind = std::to_integer<int>(content[0]);
    if (kind < static_cast<int>(SbdMessage::Kind::test) ||
        kind > static_cast<int>(SbdMessage::Kind::crashdump))
      return;
    mailboxes_[slot] = out.size();
    out.push_back({access.node, node_number(names_[slot]), static_cast<SbdMessage::Kind>(kind),
                   *request.finished, *request.finished + msgwait_, std::nullopt});
  }

 private:
  void read_header(const DiskRequest& request) {
    constexpr size_t kSlots = 9, kSectorBytes = 12, kMessageWait = 28, kMinHeaderBytes = 32;
    names_.clear();
    mailboxes_.clear();
    sector_bytes_ = 0;
    const std::vector<std::byte>& content = request.content;
    if (content.size() < kMinHeaderBytes ||
        std::memcmp(content.data(), kSbdHeaderMagic.data(), kSbdHeaderMagic.size()) != 0)
      return;
    slots_ = std::to_integer<uint64_t>(content[kSlots]);
    sector_bytes_ = read_big_endian_u32(content, kSectorBytes);
    msgwait_ = std::chrono::seconds(read_big_endian_u32(content, kMessageWait));
  }

  void mark_read(const NodeDiskRequest& access, std::vector<SbdMessage>& out) const {
    const DiskRequest& request = *access.request;
    for (const auto& [slot, index] : mailboxes_) {
      const uint64_t mailbox = (2 + 2 * slot) * sector_bytes_;
      SbdMessage& message = out[index];
      if (message.to == access.node && !message.first_read_at && request.offset <= mailbox &&
          mailbox + sector_bytes_ <= request.offset + request.length)
        message.first_read_at = *request.finished;
    }
  }

  uint32_t sector_bytes_ = 0;  ///< sector size from the sbd header; 0 if the disk has no sbd header
  uint64_t slots_ = 0;
  Duration msgwait_ = Duration::zero();
  std::map<uint64_t, std::string> names_;
  /// For each sbd slot, the index (in the list of all messages) of the message that its mailbox holds.
  std::map<uint64_t, size_t> mailboxes_;
};

}  // namespace

const char* name_of(SbdMessage::Kind kind) {
  switch (kind) {
    case SbdMessage::Kind::test:
      return "test";
    case SbdMessage::Kind::reset:
      return "reset";
    case SbdMessage::Kind::off:
      return "off";
    case SbdMessage::Kind::exit:
      return "exit";
    case SbdMessage::Kind::crashdump:
      return "crashdump";
  }
  return "?";
}

std::vector<SbdMessage> sbd_messages(const DiskRecord& record) {
  std::vector<NodeDiskRequest> accesses;
  for (const auto& [path, requests] : record)
    for (const DiskRequest& request : requests)
      if (request.done() &&
          (request.kind == DiskRequest::Kind::write || request.kind == DiskRequest::Kind::read))
        accesses.push_back({path.first, path.second, &request});
  std::stable_sort(accesses.begin(), accesses.end(), [](const NodeDiskRequest& a, const NodeDiskRequest& b) {
    return *a.request->finished < *b.request->finished;
  });
  std::map<int, SbdDisk> disks;
  std::vector<SbdMessage> out;
  for (const NodeDiskRequest& access : accesses) disks[access.volume].process(access, out);
  return out;
}

std::vector<Event> sbd_events(const DiskRecord& record, TimePoint now) {
  std::vector<Event> out;
  for (const SbdMessage& message : sbd_messages(record)) {
    const nlohmann::json fields = {
        {"from", message.from}, {"what", name_of(message.kind)}, {"kills", message.is_fatal()}};
    out.push_back({message.written_at, message.to, event_source::kSbd, event_type::kSbdMessage.kind, fields});
    if (message.assumed_obeyed_at <= now)
      out.push_back({message.assumed_obeyed_at, message.to, event_source::kSbd,
                     event_type::kSbdMessageEffective.kind, fields});
  }
  return out;
}

bool is_sbd_disk(const fs::path& disk) {
  std::string magic(kSbdHeaderMagic.size(), '\0');
  std::ifstream(disk, std::ios::binary).read(magic.data(), static_cast<std::streamsize>(magic.size()));
  return magic == kSbdHeaderMagic;
}

}  // namespace o2lab
