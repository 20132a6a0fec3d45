/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The module o2sleep makes tasks of the cluster code wait: at random (sleep.c),
 * or at one place (park.c). It redirects calls in the text of the loaded cluster
 * modules (text.c), so these need no patch and no rebuild. For the same reason,
 * it cannot be unloaded.
 */
#ifndef O2SLEEP_H
#define O2SLEEP_H

#include <linux/module.h>
#include <linux/mutex.h>
#include <linux/sched.h>

/* Serializes the commands, and the changes of text. */
extern struct mutex o2sleep_mutex;

static inline bool o2sleep_may_sleep(void)
{
	return preemptible() && !rcu_preempt_depth() && !task_state_index(current);
}

struct o2sleep_function {
	u8 *start;
	unsigned int size;
};

/* A call is identified by its return address. */

/* text.c. The functions that redirect return -ENOENT if they find no target. */
int o2sleep_redirect_unlocks(void);
int o2sleep_redirect_calls_in(const char *function);
/* @call must be a result of o2sleep_find_call(). */
int o2sleep_redirect_call(u8 *call);
/* Looks up the cluster modules again. None may be unloaded during a command. */
void o2sleep_find_targets(void);
/* Returns the index of the cluster module with this address, or -1. */
int o2sleep_module_of(const void *address);
bool o2sleep_is_in_file_system_or_lock_manager(const void *address);
bool o2sleep_find_function(const char *name, struct o2sleep_function *function);
/* Returns the @ordinal'th call of @callee in @function, counted from 1, or NULL. */
void *o2sleep_find_call(const char *function, const char *callee, unsigned int ordinal);
/* The reverse. Both buffers need KSYM_SYMBOL_LEN bytes. Returns 0 for an indirect call. */
unsigned int o2sleep_name_call(void *call, char *function, char *callee);
/* Stores the name of the symbol, and returns the offset of @address in it, or -1. */
long o2sleep_name_address(void *address, char *name);
/* Returns the destination that the compiler has given to the call, or NULL. */
void *o2sleep_callee_of(void *call);

/* sleep.c */
void o2sleep_maybe_sleep(void *call);

/* park.c */
int o2sleep_init_parks(void);
void o2sleep_after_unlock(void *call);
void *o2sleep_before_call(void **return_slot);
void *o2sleep_after_call(void);

/* stubs.S */
void o2sleep_call_stub(void);
void o2sleep_return_stub(void);

#endif
