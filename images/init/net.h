// SPDX-License-Identifier: GPL-2.0-or-later
/* Configures the node's host name and network interfaces. */
#pragma once

#include "cmdline.h"

/* Sets the host name and brings up loopback, the management interface (MAC 52:54:00:aa:*, 10.0.2.15/24)
 * and the cluster interface (MAC 52:54:00:cc:*, address from o2lab.ip). IPv6 is disabled on both Ethernet
 * interfaces, so that packet captures hold only the traffic of the case. Logs a missing interface. */
void set_up_network(const struct boot_args* args);
