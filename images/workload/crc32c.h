// SPDX-License-Identifier: GPL-2.0-or-later
/* The checksum that o2work uses for records, blocks and file contents. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Returns the CRC-32C (Castagnoli, RFC 3720 appendix B.4) of `size` bytes. */
uint32_t crc32c(const void* data, size_t size);
