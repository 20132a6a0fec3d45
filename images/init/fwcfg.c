// SPDX-License-Identifier: GPL-2.0-or-later
#include "fwcfg.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "files.h"
#include "hostkey.h"
#include "log.h"

#define FWCFG_DIR "/sys/firmware/qemu_fw_cfg/by_name/opt/org.o2lab/"

/* Reads the fw_cfg item `name`. Returns its size, or logs the error and returns -1. */
static ssize_t read_fwcfg_item(const char* name, char* buffer, size_t size) {
  char path[128];
  snprintf(path, sizeof(path), FWCFG_DIR "%s/raw", name);
  ssize_t used = read_file(path, buffer, size);
  if (used < 0) {
    log_message("cannot read %s from fw_cfg: %s", name, strerror(errno));
  } else if ((size_t)used == size) {
    log_message("%s from fw_cfg is too long; the limit is %zu bytes", name, size - 1);
    return -1;
  }
  return used;
}

static void install_hostkey(void) {
  char text[2048];
  unsigned char key[DROPBEAR_ED25519_SIZE];
  const char* reason;
  ssize_t used = read_fwcfg_item("ssh_host_key", text, sizeof(text));
  if (used < 0) {
    return;
  }
  if (convert_hostkey(text, (size_t)used, key, &reason) != 0) {
    log_message("ssh_host_key is unusable: %s", reason);
  } else if (write_file(HOSTKEY_PATH, key, sizeof(key), 0600) != 0) {
    log_message("cannot write the host key: %s", strerror(errno));
  }
}

void install_fwcfg_files(void) {
  static char text[16384];
  ssize_t used = read_fwcfg_item("authorized_keys", text, sizeof(text));
  if (used > 0) {
    mkdir("/root/.ssh", 0700);
    if (write_file("/root/.ssh/authorized_keys", text, (size_t)used, 0600) != 0) {
      log_message("cannot write authorized_keys: %s", strerror(errno));
    }
  }
  used = read_fwcfg_item("hosts", text, sizeof(text));
  if (used > 0 && write_file("/etc/hosts", text, (size_t)used, 0644) != 0) {
    log_message("cannot write /etc/hosts: %s", strerror(errno));
  }
  mkdir(HOSTKEY_DIR, 0700); /* Dropbear also needs the directory if it has to generate a key. */
  install_hostkey();
}
