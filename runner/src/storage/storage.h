// SPDX-License-Identifier: GPL-2.0-or-later
// The table of storage set-ups. A set-up defines what is between a shared disk and the device of its volume,
// /dev/sharedN. Generic code reads a property from this table instead of comparing the set-up's name.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace o2lab {

/// The set-up of cases and topologies that name none: the volume is a whole SCSI disk with one path.
inline constexpr const char* kPlainStorage = "plain";
/// The largest shared disk that a topology or a case may request.
inline constexpr uint64_t kMaxDiskBytes = 16ULL << 40;

/// A script that a set-up runs once the cluster stack provides locks, before the volumes are formatted.
struct StorageStep {
  std::string name{};
  std::string script{};
  /// If true, the script runs only once, on node 1. Otherwise it runs on every node after every boot.
  bool writes_disks = false;
};

/// The scripts that create the devices of the volumes as part of a node's boot.
struct StorageBootScripts {
  std::string start{};   ///< starts the daemons
  std::string attach{};  ///< links /dev/sharedN; fails while the daemons are not ready, and is then repeated
};

/// One storage set-up. To add a set-up, define its row and list it in all_storages().
struct StorageRow {
  const char* name = "";
  int paths = 1;                ///< the number of SCSI devices through which a node reaches each disk
  uint32_t sector_bytes = 512;  ///< the logical and physical sector size
  /// If true, /dev/sharedN is a device-mapper device, and init links the SCSI devices as /dev/lunN.
  bool mapped = false;
  uint64_t volume_offset = 0;   ///< the byte of the disk at which the volume starts
  uint64_t spare_volumes = 0;   ///< the free space after the volume, as a multiple of the volume's size
  bool can_grow = false;        ///< whether a case can enlarge the disk
  std::string stack{};          ///< the cluster stack that the set-up needs; empty: any stack
  std::string managed_stack{};  ///< an alternative to `stack`, on which Pacemaker does the work of `steps`
  std::set<std::string> modules{}, packages{};  ///< what the nodes need in addition to their image
  StorageBootScripts (*boot_scripts)(int volumes){};
  std::vector<StorageStep> (*steps)(int volumes, uint64_t volume_bytes){};
  std::string before_mount{};  ///< a command that must succeed before each mount

  uint64_t disk_bytes(uint64_t volume_bytes) const {
    return volume_offset + (1 + spare_volumes) * volume_bytes;
  }
  /// Returns the serial number of a SCSI device, which init also links in /dev. Paths count from 1.
  std::string serial(int volume, int path = 1) const;
};

const std::vector<StorageRow>& all_storages();
std::vector<std::string> storage_names();
/// Returns the row of the set-up `name`. Throws ErrorKind::input with the valid names if it is unknown.
const StorageRow& storage_named(const std::string& name);
/// Returns an error message that lists the valid names, or an empty string if `name` is in the table.
std::string storage_name_error(const std::string& name);
/// Returns a one-line error if the set-up `name` is unknown, does not work on the cluster stack `stack`, or
/// cannot hold a volume made with `mkfs_options`. Otherwise returns an empty string.
std::string storage_error(const std::string& name, const std::string& stack, const std::string& mkfs_options);

/// Returns the name of the variant of a case on a set-up: Suite.Name/multipath, or Suite.Name/dlm_lvm for
/// Suite.Name/dlm.
std::string with_storage_suffix(const std::string& case_name, const std::string& storage);
struct StorageVariantName {
  std::string case_name;
  std::string storage;  ///< empty if the name has no suffix of a set-up
};
/// The inverse of with_storage_suffix().
StorageVariantName split_storage_suffix(const std::string& name);

/// Returns whether `name` is the case `typed`, or a variant of it on another stack or storage.
bool is_case_or_variant_of(const std::string& name, const std::string& typed);

/// Returns the world wide name that all paths to the disk of a volume report, as 16 hex digits.
std::string disk_wwn(int volume);

StorageRow multipath_storage();
StorageRow lvm_storage();

}  // namespace o2lab
