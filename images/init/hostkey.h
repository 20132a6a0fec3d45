// SPDX-License-Identifier: GPL-2.0-or-later
/* Converts an OpenSSH host key to the format of the Dropbear SSH server. */
#pragma once

#include <stddef.h>

/* Size of Dropbear's Ed25519 host key file. The file holds two length-prefixed SSH strings: the key type,
 * and the seed followed by the public key. */
#define DROPBEAR_ED25519_SIZE (4 + 11 + 4 + 64)

/* Converts an unencrypted OpenSSH Ed25519 private key file to Dropbear's format. ssh-keygen and libssh
 * write such files, and OpenSSH's PROTOCOL.key describes the layout. A key that is already in Dropbear's
 * format is copied. Returns 0, or -1 with *reason set to a short error text. */
int convert_hostkey(const char* text, size_t size, unsigned char out[DROPBEAR_ED25519_SIZE],
                    const char** reason);

/* Decodes up to `size` characters of base64. Skips white space and stops at any other character that is
 * not a base64 digit. Returns the number of bytes written, or -1 if `out` is too small. */
long decode_base64(const char* text, size_t size, unsigned char* out, size_t capacity);
