// SPDX-License-Identifier: GPL-2.0-or-later
// Copies and compares large sparse files, such as disk images, without reading their holes. All functions
// throw ErrorKind::infra on failure.
#pragma once

#include <sys/types.h>

#include <functional>
#include <string_view>

#include "base/fd.h"

namespace o2lab {

/// Copies `size` bytes of `from`, beginning at `start`, to the beginning of `to`, which must have no data.
/// Holes are preserved, and blocks are reflinked if possible.
void copy_sparse_file(int from, int to, off_t start, off_t size);

/// Writes all of `bytes` at `offset`.
void write_at(int file, off_t offset, std::string_view bytes);

using RangeVisitor = std::function<void(off_t offset, std::string_view bytes)>;

/// Calls `visit`, in ascending order, for the 4 KiB blocks in which `file` differs from `base`. Adjacent
/// blocks are passed together, up to 1 MiB at a time. A `base` of -1 stands for a file of zeros.
void for_each_changed_range(int file, int base, const RangeVisitor& visit);

/// Creates `to` as a copy of `from`, with a hole for each block of zeros. Only the owner can read the copy.
void write_without_zeros(int from, const fs::path& to);

}  // namespace o2lab
