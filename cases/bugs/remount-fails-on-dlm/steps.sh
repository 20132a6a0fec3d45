#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: OCFS2 on the kernel's DLM can be remounted with the options that /proc/mounts shows
# Stack: dlm
# Fs: ocfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node1 'mount --options-mode ignore -o remount,commit=8 /mnt'
node1 'grep commit=8 /proc/mounts'
# ocfs2_show_options() prints heartbeat=none although the mount had no such option, and mount(8) passes it back.
node1 'mount -o remount,commit=9 /mnt'
node1 'grep commit=9 /proc/mounts'
