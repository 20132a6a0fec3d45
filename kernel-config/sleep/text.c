// SPDX-License-Identifier: GPL-2.0-only
/*
 * Finds, names and redirects the calls in the text of the cluster modules.
 */
#include <linux/hash.h>
#include <linux/kallsyms.h>
#include <linux/kprobes.h>
#include <linux/mm.h>
#include <linux/slab.h>
#include <linux/static_call.h>
#include <linux/stop_machine.h>
#include <linux/vmalloc.h>
#include <asm/insn.h>

#include "o2sleep.h"

#define OPCODE_CALL	0xe8
#define OPCODE_JUMP	0xe9
#define BRANCH_SIZE	5
#define DETOUR_BITS	14

static struct target {
	const char *name;
	bool has_locks;		/* a file system or a lock manager */
	struct module *module;	/* valid only within a command */
	u8 *text;
	unsigned int size;
} targets[] = {
	{ "ocfs2", true }, { "ocfs2_dlm", true }, { "dlm", true }, { "gfs2", true },
	{ "ocfs2_nodemanager" }, { "ocfs2_dlmfs" }, { "ocfs2_stackglue" },
	{ "ocfs2_stack_o2cb" }, { "ocfs2_stack_user" },
};

#define for_each_target(target) \
	for (target = targets; target < targets + ARRAY_SIZE(targets); target++)

/* The calls that go to o2sleep_call_stub(). Entries are never removed. */
static struct detour {
	void *call, *callee;
} detours[1 << DETOUR_BITS];
static unsigned int detour_count;

#define FOR_EACH_UNLOCK(DO)								\
	DO(_raw_spin_unlock, (raw_spinlock_t *lock), (lock))				\
	DO(_raw_spin_unlock_bh, (raw_spinlock_t *lock), (lock))				\
	DO(_raw_spin_unlock_irq, (raw_spinlock_t *lock), (lock))			\
	DO(_raw_spin_unlock_irqrestore, (raw_spinlock_t *lock, unsigned long flags),	\
	   (lock, flags))								\
	DO(_raw_read_unlock, (rwlock_t *lock), (lock))					\
	DO(_raw_read_unlock_bh, (rwlock_t *lock), (lock))				\
	DO(_raw_write_unlock, (rwlock_t *lock), (lock))					\
	DO(_raw_write_unlock_bh, (rwlock_t *lock), (lock))				\
	DO(mutex_unlock, (struct mutex *lock), (lock))					\
	DO(up_read, (struct rw_semaphore *lock), (lock))				\
	DO(up_write, (struct rw_semaphore *lock), (lock))

#define DEFINE_WRAPPER(name, parameters, arguments)			\
	static void o2sleep_##name parameters				\
	{								\
		name arguments;						\
		o2sleep_maybe_sleep(__builtin_return_address(0));	\
		o2sleep_after_unlock(__builtin_return_address(0));	\
	}
FOR_EACH_UNLOCK(DEFINE_WRAPPER)

#define REDIRECTION(name, parameters, arguments) { name, o2sleep_##name },
static const struct {
	void *from, *to;
} unlocks[] = { FOR_EACH_UNLOCK(REDIRECTION) };

void o2sleep_find_targets(void)
{
	struct target *target;

	for_each_target(target) {
		/* find_module() is not exported. */
		struct kobject *entry = kset_find_obj(THIS_MODULE->mkobj.kobj.kset, target->name);
		struct module *module = entry ? container_of(entry, struct module_kobject, kobj)->mod : NULL;

		kobject_put(entry);
		target->module = module;
#ifdef for_each_mod_mem_type
		target->text = module ? module->mem[MOD_TEXT].base : NULL;
		target->size = module ? module->mem[MOD_TEXT].size : 0;
#else
		target->text = module ? module->core_layout.base : NULL;
		target->size = module ? module->core_layout.text_size : 0;
#endif
	}
}

int o2sleep_module_of(const void *address)
{
	const struct target *target;

	for_each_target(target)
		if ((unsigned long)((u8 *)address - target->text) < target->size)
			return target - targets;
	return -1;
}

bool o2sleep_is_in_file_system_or_lock_manager(const void *address)
{
	int index = o2sleep_module_of(address);

	/* After a tail call of an unlock, the address may be in the caller of the module. */
	return index < 0 || targets[index].has_locks;
}

static struct detour *find_detour(void *call)
{
	unsigned int at = hash_ptr(call, DETOUR_BITS);

	while (detours[at].call && detours[at].call != call)
		at = (at + 1) % ARRAY_SIZE(detours);
	return &detours[at];
}

void *o2sleep_callee_of(void *call)
{
	u8 *next = call;
	void *callee = next + *(s32 *)(next - sizeof(s32));
	unsigned int i;

	if (next[-BRANCH_SIZE] != OPCODE_CALL)
		return NULL;
	if (callee == o2sleep_call_stub)
		return find_detour(call)->callee;
	for (i = 0; i < ARRAY_SIZE(unlocks); i++)
		if (callee == unlocks[i].to)
			return unlocks[i].from;
	return callee;
}

long o2sleep_name_address(void *address, char *name)
{
	unsigned long offset;
	char *sign;

	sprint_symbol(name, (unsigned long)address);
	sign = strchr(name, '+');
	if (!sign || sscanf(sign, "+%lx", &offset) != 1)
		return -1;
	*sign = 0;
	return offset;
}

#define for_each_call(call, function) \
	for (call = (function).start + BRANCH_SIZE; call <= (function).start + (function).size; call++) \
		if (!o2sleep_callee_of(call)) {} else

unsigned int o2sleep_name_call(void *call, char *function, char *callee)
{
	long offset = o2sleep_module_of(call) < 0 ? -1 : o2sleep_name_address(call, function);
	struct o2sleep_function before = { (u8 *)call - offset, offset };
	unsigned int ordinal = 0;
	u8 *other;

	if (offset < BRANCH_SIZE || o2sleep_name_address(o2sleep_callee_of(call), callee))
		return 0;
	for_each_call(other, before)
		ordinal += o2sleep_callee_of(other) == o2sleep_callee_of(call);
	return ordinal;
}

typedef int (*function_visitor)(const struct o2sleep_function *function, const char *name, void *data);

/*
 * Visits the function @name and its parts and clones, such as NAME.isra.0, until
 * the visitor returns another value than 0.
 */
static int visit_functions(const char *name, function_visitor visit, void *data)
{
	size_t length = strlen(name);
	const struct target *target;
	int result = -ENOENT;
	unsigned int i;

	o2sleep_find_targets();
	for_each_target(target) {
		const struct mod_kallsyms *table = target->module ? &target->module->core_kallsyms : NULL;

		for (i = 1; table && i < table->num_symtab; i++) {
			const Elf_Sym *symbol = &table->symtab[i];
			const char *found = table->strtab + symbol->st_name;
			struct o2sleep_function function = { (u8 *)symbol->st_value, symbol->st_size };

			if (strncmp(found, name, length) || (found[length] && found[length] != '.') ||
			    o2sleep_module_of(function.start) < 0)
				continue;
			result = visit(&function, found + length, data);
			if (result)
				return result;
		}
	}
	return result;
}

static int store_exact_function(const struct o2sleep_function *function, const char *suffix, void *data)
{
	*(struct o2sleep_function *)data = *function;
	return !*suffix;
}

bool o2sleep_find_function(const char *name, struct o2sleep_function *function)
{
	return visit_functions(name, store_exact_function, function) > 0;
}

void *o2sleep_find_call(const char *name, const char *callee, unsigned int ordinal)
{
	static char found[KSYM_SYMBOL_LEN];
	struct o2sleep_function function;
	u8 *call;

	if (!o2sleep_find_function(name, &function))
		return NULL;
	for_each_call(call, function)
		if (!o2sleep_name_address(o2sleep_callee_of(call), found) && !strcmp(found, callee) && !--ordinal)
			return call;
	return NULL;
}

struct change {
	const struct target *target;
	u8 *writable;
	u8 **calls;
	unsigned int call_count;
};

static void set_branch(const struct change *change, u8 *next, void *destination)
{
	*(s32 *)(change->writable + (next - change->target->text) - sizeof(s32)) = (u8 *)destination - next;
}

/* Five bytes that branch exactly to an unlock function are taken for an instruction. */
static int write_unlocks(void *data)
{
	const struct change *change = data;
	u8 *text = change->target->text, *next;
	unsigned int i;

	for (next = text + BRANCH_SIZE; next <= text + change->target->size; next++) {
		if (next[-BRANCH_SIZE] != OPCODE_CALL && next[-BRANCH_SIZE] != OPCODE_JUMP)
			continue;
		for (i = 0; i < ARRAY_SIZE(unlocks); i++)
			if (next + *(s32 *)(next - sizeof(s32)) == unlocks[i].from)
				set_branch(change, next, unlocks[i].to);
	}
	return 0;
}

static int write_detours(void *data)
{
	const struct change *change = data;
	unsigned int i;

	for (i = 0; i < change->call_count; i++) {
		u8 *call = change->calls[i];

		/* The table keeps a free entry, at which a search ends. */
		if (++detour_count >= ARRAY_SIZE(detours))
			return -ENOSPC;
		*find_detour(call) = (struct detour){ call, o2sleep_callee_of(call) };
		set_branch(change, call, o2sleep_call_stub);
	}
	return 0;
}

static int change_text(struct change *change, int (*write)(void *data))
{
	unsigned int i, count = DIV_ROUND_UP(change->target->size, PAGE_SIZE);
	struct page **pages = kcalloc(count, sizeof(*pages), GFP_KERNEL);
	int error = -ENOMEM;

	if (!pages)
		return error;
	for (i = 0; i < count; i++)
		pages[i] = vmalloc_to_page(change->target->text + i * PAGE_SIZE);
	change->writable = vmap(pages, count, VM_MAP, PAGE_KERNEL);
	if (change->writable) {
		error = stop_machine(write, change, NULL);
		vunmap(change->writable);
	}
	kfree(pages);
	return error;
}

int o2sleep_redirect_unlocks(void)
{
	const struct target *target;
	int error = -ENOENT;

	o2sleep_find_targets();
	for_each_target(target)
		if (target->module && (!error || error == -ENOENT))
			error = change_text(&(struct change){ target }, write_unlocks);
	return error;
}

/*
 * Unlocks have their wrappers. The compiler's hooks and the log are no places of
 * the cluster code. The kernel rewrites the calls for tracing and preemption.
 */
static bool needs_detour(u8 *call)
{
	static const char *const prefixes[] = {
		"o2sleep_", "__fentry__", "__asan", "__ubsan", "__sanitizer", "__stack_chk", "_printk",
		"__mlog_printk", "__SCT__", "lock_is_held", "debug_lockdep",
		"ftrace_", "__traceiter_", "trace_event_", "preempt_schedule", "__cond_resched",
	};
	static char name[KSYM_SYMBOL_LEN];
	unsigned int i;

	if (o2sleep_name_address(call + *(s32 *)(call - sizeof(s32)), name))
		return false;
	for (i = 0; i < ARRAY_SIZE(prefixes); i++)
		if (str_has_prefix(name, prefixes[i]))
			return false;
	return true;
}

/* This needs no decoder, which a kprobe earlier in the function would mislead. */
int o2sleep_redirect_call(u8 *call)
{
	struct change change = { &targets[o2sleep_module_of(call - 1)], .calls = &call, .call_count = 1 };

	return needs_detour(call) ? change_text(&change, write_detours) : 0;
}

/*
 * The kernel does not export its instruction decoder. Unlike an indirect call,
 * a static call may go to a function without ENDBR.
 */
DEFINE_STATIC_CALL_NULL(o2sleep_insn_init, insn_init);
DEFINE_STATIC_CALL_NULL(o2sleep_insn_get_length, insn_get_length);

static void *find_kernel_function(const char *name)
{
	struct kprobe probe = { .symbol_name = name, .flags = KPROBE_FLAG_DISABLED };

	if (register_kprobe(&probe))
		return NULL;
	unregister_kprobe(&probe);
	return probe.addr;
}

static bool find_decoder(void)
{
	static typeof(insn_init) *init;
	static typeof(insn_get_length) *get_length;

	if (init && get_length)
		return true;
	init = find_kernel_function("insn_init");
	get_length = find_kernel_function("insn_get_length");
	if (!init || !get_length)
		return false;
	static_call_update(o2sleep_insn_init, init);
	static_call_update(o2sleep_insn_get_length, get_length);
	return true;
}

/* Returns 0 if the bytes before @end are no instruction. */
static unsigned int instruction_size(const u8 *start, const u8 *end)
{
	struct insn insn;

	static_call(o2sleep_insn_init)(&insn, start, end - start, 1);
	static_call(o2sleep_insn_get_length)(&insn);
	return insn.length;
}

/* Within a module, five bytes may well look like the call of some function, so this decodes the text. */
static int redirect_calls(const struct o2sleep_function *function, const char *suffix, void *unused)
{
	struct change change = { &targets[o2sleep_module_of(function->start)] };
	u8 *next = function->start, *end = next + function->size;
	unsigned int size;
	int error;

	change.calls = kvcalloc(function->size / BRANCH_SIZE, sizeof(*change.calls), GFP_KERNEL);
	if (!change.calls)
		return -ENOMEM;
	while (next < end && (size = instruction_size(next, end))) {
		next += size;
		if (size == BRANCH_SIZE && o2sleep_callee_of(next) && needs_detour(next))
			change.calls[change.call_count++] = next;
		cond_resched();
	}
	error = change.call_count ? change_text(&change, write_detours) : 0;
	kvfree(change.calls);
	return error;
}

int o2sleep_redirect_calls_in(const char *function)
{
	return find_decoder() ? visit_functions(function, redirect_calls, NULL) : -EOPNOTSUPP;
}
