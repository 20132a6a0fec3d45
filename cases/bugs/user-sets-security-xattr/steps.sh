#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a user cannot set a security xattr on root's file
# Nodes: 1
# Clock: auto
node1 'touch /mnt/file'
expect EPERM node1 'echo as 1000 setxattr /mnt/file security.s 1 2 | o2work syscalls'
