// SPDX-License-Identifier: GPL-2.0-or-later
/* Declares the subcommands of o2work. argv[0] is the name of the subcommand, and each function returns the
 * exit status. */
#pragma once

int run_sectors(int argc, char* argv[]);
int run_append(int argc, char* argv[]);
int run_check(int argc, char* argv[]);
int run_lock(int argc, char* argv[]);
int run_stall(int argc, char* argv[]);
int run_now(int argc, char* argv[]);
int run_call(int argc, char* argv[]);
int run_walk(int argc, char* argv[]);
int run_history(int argc, char* argv[]);
int run_history_state(int argc, char* argv[]);
int run_sums(int argc, char* argv[]);
int run_names(int argc, char* argv[]);
int run_attributes(int argc, char* argv[]);
int run_turns(int argc, char* argv[]);
int run_runs(int argc, char* argv[]);
int run_race(int argc, char* argv[]);
int run_listing(int argc, char* argv[]);
