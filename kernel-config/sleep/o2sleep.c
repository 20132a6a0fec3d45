// SPDX-License-Identifier: GPL-2.0-only
/*
 * The fault unlock-sleep: tasks sleep at random after they have released a lock,
 * as if they were preempted there. The module redirects the unlock calls in the
 * text of the loaded cluster modules, so these need no patch and no rebuild. For
 * the same reason, it cannot be unloaded.
 *
 * Write "SEED MAX_MS" to /proc/o2sleep to start, and "0 0" to stop. The file
 * lists the call sites that have slept since the last start.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/delay.h>
#include <linux/hash.h>
#include <linux/jhash.h>
#include <linux/kdebug.h>
#include <linux/mm.h>
#include <linux/module.h>
#include <linux/proc_fs.h>
#include <linux/sched.h>
#include <linux/seq_file.h>
#include <linux/slab.h>
#include <linux/stop_machine.h>
#include <linux/uaccess.h>
#include <linux/vmalloc.h>
#if __has_include(<linux/panic_notifier.h>)
#include <linux/panic_notifier.h>
#endif

#define SITE_BITS	12
#define LENGTHS		6	/* a sleep takes max_ms, half of that, a quarter, ... */
#define PERIOD_FACTOR	32	/* a busy site sleeps once in this many max_ms */
#define MIN_ODDS	4	/* a rare site sleeps in one of this many calls */
#define OPCODE_CALL	0xe8
#define OPCODE_JUMP	0xe9
#define BRANCH_SIZE	5

/* Without o2cb's heartbeat and network code, whose timing decides on fences. */
static const char *const targets[] = { "ocfs2", "ocfs2_dlm", "dlm", "gfs2" };

/* The statistics have no lock, which would order the tasks under test. */
static struct site {
	void *address;
	unsigned long last_call;
	unsigned int calls, sleeps;
} sites[1 << SITE_BITS];

static struct sleep {
	void *address;
	unsigned long start;
	unsigned int ms;
	pid_t pid;
} recent[32];

static unsigned int seed, max_ms;
static atomic_t sleep_count;
static DEFINE_MUTEX(control_mutex);

static struct site *find_site(void *address)
{
	unsigned int i, first = hash_ptr(address, SITE_BITS);

	for (i = 0; i < ARRAY_SIZE(sites); i++) {
		struct site *site = &sites[(first + i) % ARRAY_SIZE(sites)];
		void *owner = READ_ONCE(site->address) ?: cmpxchg(&site->address, NULL, address);

		if (!owner || owner == address)
			return site;
	}
	return NULL;
}

/*
 * The probability is proportional to the time since the last call from the site.
 * Every busy site thus sleeps for the same fraction of the time, on any host, and
 * hot loops do not crowd out the rare paths.
 */
static void maybe_sleep(void *address)
{
	unsigned int ms = READ_ONCE(max_ms), random;
	unsigned long now = jiffies, period, idle;
	struct site *site;

	if (!ms || !preemptible() || rcu_preempt_depth() || task_state_index(current))
		return;
	site = find_site(address);
	if (!site)
		return;
	period = msecs_to_jiffies(ms * PERIOD_FACTOR);
	idle = min(now - site->last_call, period / MIN_ODDS);
	site->last_call = now;
	/* The offset does not depend on the address at which the module is loaded. */
	random = jhash_2words(offset_in_page(address), site->calls++, seed);
	if (random / LENGTHS % period >= idle)
		return;

	ms >>= random % LENGTHS;
	site->sleeps++;
	recent[atomic_fetch_inc(&sleep_count) % ARRAY_SIZE(recent)] =
		(struct sleep){ address, now, ms, current->pid };
	msleep(ms);
}

#define FOR_EACH_UNLOCK(DO)								\
	DO(_raw_spin_unlock, (raw_spinlock_t *lock), (lock))				\
	DO(_raw_spin_unlock_bh, (raw_spinlock_t *lock), (lock))				\
	DO(_raw_spin_unlock_irqrestore, (raw_spinlock_t *lock, unsigned long flags),	\
	   (lock, flags))								\
	DO(_raw_read_unlock_bh, (rwlock_t *lock), (lock))				\
	DO(_raw_write_unlock_bh, (rwlock_t *lock), (lock))				\
	DO(mutex_unlock, (struct mutex *lock), (lock))					\
	DO(up_read, (struct rw_semaphore *lock), (lock))				\
	DO(up_write, (struct rw_semaphore *lock), (lock))

#define DEFINE_WRAPPER(name, parameters, arguments)		\
	static void o2sleep_##name parameters			\
	{							\
		name arguments;					\
		maybe_sleep(__builtin_return_address(0));	\
	}
FOR_EACH_UNLOCK(DEFINE_WRAPPER)

#define REDIRECTION(name, parameters, arguments) { name, o2sleep_##name },
static const struct {
	void *from, *to;
} redirections[] = { FOR_EACH_UNLOCK(REDIRECTION) };

struct text {
	u8 *base;
	unsigned int size;
	u8 *writable;
};

/* Five bytes that branch exactly to an unlock function are taken for an instruction. */
static int redirect_calls(void *data)
{
	const struct text *text = data;
	unsigned int at, i;

	for (at = 0; at + BRANCH_SIZE <= text->size; at++) {
		u8 *next = text->base + at + BRANCH_SIZE;
		s32 *offset = (s32 *)(text->writable + at + 1);

		if (text->base[at] != OPCODE_CALL && text->base[at] != OPCODE_JUMP)
			continue;
		for (i = 0; i < ARRAY_SIZE(redirections); i++)
			if (next + *offset == redirections[i].from)
				*offset = (u8 *)redirections[i].to - next;
	}
	return 0;
}

static int instrument_module(struct module *module)
{
#ifdef for_each_mod_mem_type
	struct text text = { module->mem[MOD_TEXT].base, module->mem[MOD_TEXT].size };
#else
	struct text text = { module->core_layout.base, module->core_layout.text_size };
#endif
	unsigned int i, count = DIV_ROUND_UP(text.size, PAGE_SIZE);
	struct page **pages = kcalloc(count, sizeof(*pages), GFP_KERNEL);
	int error = -ENOMEM;

	if (!pages)
		return error;
	for (i = 0; i < count; i++)
		pages[i] = vmalloc_to_page(text.base + i * PAGE_SIZE);
	text.writable = vmap(pages, count, VM_MAP, PAGE_KERNEL);
	if (text.writable) {
		error = stop_machine(redirect_calls, &text, NULL);
		vunmap(text.writable);
	}
	kfree(pages);
	return error;
}

/* Returns -ENOENT if no target is loaded. */
static int instrument_targets(void)
{
	int i, error = -ENOENT;

	for (i = 0; i < ARRAY_SIZE(targets) && (!error || error == -ENOENT); i++) {
		/* find_module() is not exported. */
		struct kobject *entry = kset_find_obj(THIS_MODULE->mkobj.kobj.kset, targets[i]);
		struct module *module = entry ? container_of(entry, struct module_kobject, kobj)->mod : NULL;

		if (module && try_module_get(module)) {
			error = instrument_module(module);
			module_put(module);
		}
		kobject_put(entry);
	}
	return error;
}

static int start_sleeps(unsigned int new_seed, unsigned int ms)
{
	int error = max_ms ? -EBUSY : instrument_targets();

	if (error)
		return error;
	memset(sites, 0, sizeof(sites));
	memset(recent, 0, sizeof(recent));
	seed = new_seed;
	WRITE_ONCE(max_ms, ms);
	return 0;
}

static ssize_t control_write(struct file *file, const char __user *from, size_t size, loff_t *position)
{
	unsigned int new_seed, ms;
	char text[32] = "";
	int error = 0;

	if (size >= sizeof(text) || copy_from_user(text, from, size) ||
	    sscanf(text, "%u %u", &new_seed, &ms) != 2 || ms > INT_MAX / PERIOD_FACTOR)
		return -EINVAL;
	mutex_lock(&control_mutex);
	if (ms)
		error = start_sleeps(new_seed, ms);
	else
		WRITE_ONCE(max_ms, 0);
	mutex_unlock(&control_mutex);
	return error ?: size;
}

/* Prints to the console if @file is NULL. */
static void print_recent_sleeps(struct seq_file *file)
{
	unsigned int i, oldest = atomic_read(&sleep_count);
	char line[160];

	for (i = 0; i < ARRAY_SIZE(recent); i++) {
		const struct sleep *one = &recent[(oldest + i) % ARRAY_SIZE(recent)];

		if (!one->address)
			continue;
		snprintf(line, sizeof(line), "%u ms ago, pid %d slept %u ms at %pS",
			 jiffies_to_msecs(jiffies - one->start), one->pid, one->ms, one->address);
		if (file)
			seq_printf(file, "%s\n", line);
		else
			pr_err("%s\n", line);
	}
}

static int control_show(struct seq_file *file, void *unused)
{
	const struct site *site;

	for (site = sites; site < sites + ARRAY_SIZE(sites); site++)
		if (site->sleeps)
			seq_printf(file, "%u of %u calls slept at %pS\n", site->sleeps, site->calls, site->address);
	print_recent_sleeps(file);
	return 0;
}

static int control_open(struct inode *inode, struct file *file)
{
	return single_open_size(file, control_show, NULL, 16 * PAGE_SIZE);
}

static const struct proc_ops control_operations = {
	.proc_open = control_open,
	.proc_read = seq_read,
	.proc_write = control_write,
	.proc_lseek = seq_lseek,
	.proc_release = single_release,
};

/* A crashed node may never answer again, so the console gets the last sleeps. */
static int on_crash(struct notifier_block *block, unsigned long event, void *data)
{
	if (xchg(&max_ms, 0))
		print_recent_sleeps(NULL);
	return NOTIFY_DONE;
}

static int on_die(struct notifier_block *block, unsigned long event, void *data)
{
	return event == DIE_OOPS ? on_crash(block, event, data) : NOTIFY_DONE;
}

static struct notifier_block panic_block = { .notifier_call = on_crash };
static struct notifier_block die_block = { .notifier_call = on_die };

static int __init o2sleep_init(void)
{
	if (!proc_create(KBUILD_MODNAME, 0600, NULL, &control_operations))
		return -ENOMEM;
	atomic_notifier_chain_register(&panic_notifier_list, &panic_block);
	register_die_notifier(&die_block);
	return 0;
}
module_init(o2sleep_init);

MODULE_DESCRIPTION("Random sleeps after the unlocks of the cluster file systems");
MODULE_LICENSE("GPL");
