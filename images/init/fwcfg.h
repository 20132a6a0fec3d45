// SPDX-License-Identifier: GPL-2.0-or-later
/* Installs the per-run files that the runner passes to a node through QEMU's fw_cfg device
 * (opt/org.o2lab/). */
#pragma once

/* Installs ssh_host_key as HOSTKEY_PATH in Dropbear's format, authorized_keys in /root/.ssh, and hosts as
 * /etc/hosts. Logs each item that is missing. Without a host key, Dropbear generates its own. */
void install_fwcfg_files(void);

/* Dropbear's default location of the host key. */
#define HOSTKEY_DIR "/etc/dropbear"
#define HOSTKEY_PATH HOSTKEY_DIR "/dropbear_ed25519_host_key"
