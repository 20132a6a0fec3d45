// SPDX-License-Identifier: GPL-2.0-or-later
#include "crc32c.h"

#include <string.h>

/* Tables for the slicing-by-8 algorithm: table[n][b] is the contribution of byte b when n more bytes
 * follow it. A bitwise CRC would use most of a workload's CPU time under TCG. */
static uint32_t table[8][256];

__attribute__((constructor)) static void fill_table(void) {
  for (uint32_t byte = 0; byte < 256; byte++) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; bit++) {
      crc = crc >> 1 ^ (crc & 1 ? 0x82f63b78U : 0);
    }
    table[0][byte] = crc;
  }
  for (int n = 1; n < 8; n++) {
    for (int byte = 0; byte < 256; byte++) {
      const uint32_t previous = table[n - 1][byte];
      table[n][byte] = previous >> 8 ^ table[0][previous & 0xff];
    }
  }
}

uint32_t crc32c(const void* data, size_t size) {
  const unsigned char* bytes = data;
  uint32_t crc = 0xffffffffU;
  for (; size >= 8; size -= 8, bytes += 8) {
    uint32_t low;
    uint32_t high;
    memcpy(&low, bytes, 4);
    memcpy(&high, bytes + 4, 4);
    low ^= crc;
    crc = table[7][low & 0xff] ^ table[6][low >> 8 & 0xff] ^ table[5][low >> 16 & 0xff] ^
          table[4][low >> 24] ^ table[3][high & 0xff] ^ table[2][high >> 8 & 0xff] ^
          table[1][high >> 16 & 0xff] ^ table[0][high >> 24];
  }
  for (; size > 0; size--, bytes++) {
    crc = crc >> 8 ^ table[0][(crc ^ *bytes) & 0xff];
  }
  return ~crc;
}
