// SPDX-License-Identifier: GPL-2.0-or-later
#include "hostkey.h"

#include <stdlib.h>
#include <string.h>

#include "../check.h"
#include "files.h"

static void decodes_base64(void) {
  unsigned char out[8];
  CHECK(decode_base64("", 0, out, sizeof(out)) == 0);
  CHECK(decode_base64("Zg==", 4, out, sizeof(out)) == 1 && memcmp(out, "f", 1) == 0);
  CHECK(decode_base64("Zm9v\nYmFy", 9, out, sizeof(out)) == 6 && memcmp(out, "foobar", 6) == 0);
  CHECK(decode_base64("Zm9v-", 5, out, sizeof(out)) == 3);
  CHECK(decode_base64("Zm9vYmFyYmF6", 12, out, sizeof(out)) == -1);
}

static void rejects_invalid_keys(void) {
  unsigned char out[DROPBEAR_ED25519_SIZE];
  const char* reason = NULL;
  CHECK(convert_hostkey("", 0, out, &reason) == -1 && reason != NULL);
  CHECK(convert_hostkey("-----BEGIN RSA PRIVATE KEY-----\nAAAA\n", 37, out, &reason) == -1);
  const char empty[] = "-----BEGIN OPENSSH PRIVATE KEY-----\n-----END OPENSSH PRIVATE KEY-----\n";
  CHECK(convert_hostkey(empty, strlen(empty), out, &reason) == -1);
}

/* test.sh generates the keys with ssh-keygen and the expected bytes with dropbearconvert. It passes them
 * only if both tools are installed. */
static void converts_as_dropbear_does(const char* openssh, const char* dropbear, int usable) {
  char text[4096];
  unsigned char expected[256];
  unsigned char out[DROPBEAR_ED25519_SIZE] = {0};
  const char* reason = NULL;
  ssize_t size = read_file(openssh, text, sizeof(text));
  CHECK(size > 0);
  CHECK((convert_hostkey(text, (size_t)size, out, &reason) == 0) == usable);
  if (!usable) {
    CHECK(reason != NULL);
    return;
  }
  CHECK(read_file(dropbear, expected, sizeof(expected)) == DROPBEAR_ED25519_SIZE);
  CHECK(memcmp(out, expected, sizeof(out)) == 0);
  unsigned char reconverted[DROPBEAR_ED25519_SIZE];
  CHECK(convert_hostkey((const char*)out, sizeof(out), reconverted, &reason) == 0 &&
        memcmp(out, reconverted, sizeof(out)) == 0);
  for (size_t truncated_size = 0; truncated_size < (size_t)size - 60; truncated_size++) {
    CHECK(convert_hostkey(text, truncated_size, reconverted, &reason) == -1);
  }
}

int main(int argc, char* argv[]) {
  decodes_base64();
  rejects_invalid_keys();
  if (argc == 5) {
    converts_as_dropbear_does(argv[1], argv[2], 1);
    converts_as_dropbear_does(argv[3], NULL, 0);
    converts_as_dropbear_does(argv[4], NULL, 0);
  }
  return RESULT();
}
