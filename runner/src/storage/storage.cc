// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/storage.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/strings.h"
#include "storage/mkfs_options.h"

namespace o2lab {

std::string StorageRow::serial(int volume, int path) const {
  if (!mapped) return fmt::format("shared{}", volume);
  return paths == 1 ? fmt::format("lun{}", volume) : fmt::format("lun{}-path{}", volume, path);
}

const std::vector<StorageRow>& all_storages() {
  static const std::vector<StorageRow> rows{
      {.name = kPlainStorage},
      multipath_storage(),
      lvm_storage(),
      {.name = "4k", .sector_bytes = 4096},
      {.name = "growing", .can_grow = true},
  };
  return rows;
}

std::vector<std::string> storage_names() {
  std::vector<std::string> names;
  for (const StorageRow& row : all_storages()) names.emplace_back(row.name);
  return names;
}

std::string storage_name_error(const std::string& name) {
  const std::vector<std::string> names = storage_names();
  if (std::ranges::count(names, name) > 0) return "";
  return fmt::format("\"{}\" is not a storage set-up: use {}", name, fmt::join(names, ", "));
}

const StorageRow& storage_named(const std::string& name) {
  for (const StorageRow& row : all_storages())
    if (name == row.name) return row;
  fail(ErrorKind::input, "{}", storage_name_error(name));
}

std::string storage_error(const std::string& name, const std::string& stack,
                          const std::string& mkfs_options) {
  if (std::string error = storage_name_error(name); !error.empty()) return error;
  const StorageRow& row = storage_named(name);
  if (!row.stack.empty() && row.stack != stack && row.managed_stack != stack)
    return fmt::format("the storage {} does not work on the stack {}: use the stack {} or {}", name, stack,
                       row.stack, row.managed_stack);
  // mkfs itself refuses blocks that no disk could hold.
  const uint64_t block = parse_mkfs_options(mkfs_options).number("-b");
  if (block >= StorageRow().sector_bytes && block < row.sector_bytes)
    return fmt::format(
        "blocks of {} bytes are smaller than the sectors of the storage {}: remove -b from the mkfs options, or use another storage",
        block, name);
  return "";
}

std::string with_storage_suffix(const std::string& case_name, const std::string& storage) {
  return case_name + (contains(case_name, "/") ? "_" : "/") + storage;
}

StorageVariantName split_storage_suffix(const std::string& name) {
  const size_t separator = name.find_last_of("/_");
  if (separator == std::string::npos) return {name, ""};
  StorageVariantName split{name.substr(0, separator), name.substr(separator + 1)};
  if (!storage_name_error(split.storage).empty() ||
      with_storage_suffix(split.case_name, split.storage) != name)
    return {name, ""};
  return split;
}

bool is_case_or_variant_of(const std::string& name, const std::string& typed) {
  return name == typed || name.starts_with(typed + "/") || split_storage_suffix(name).case_name == typed;
}

std::string disk_wwn(int volume) {
  // NAA 5, followed by the OUI that QEMU uses for MAC addresses.
  return fmt::format("5525400{:09x}", volume + 1);
}

}  // namespace o2lab
