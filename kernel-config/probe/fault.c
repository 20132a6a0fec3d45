// SPDX-License-Identifier: GPL-2.0-only
/*
 * Triggers kernel bug reports on request, to test the lab's console parser.
 * Each fault runs in its own thread, so that the requesting process survives.
 */
#include <linux/completion.h>
#include <linux/debugfs.h>
#include <linux/delay.h>
#include <linux/jiffies.h>
#include <linux/kthread.h>
#include <linux/list.h>
#include <linux/module.h>
#include <linux/mutex.h>
#include <linux/rcupdate.h>
#include <linux/refcount.h>
#include <linux/sched.h>
#include <linux/slab.h>
#include <linux/string.h>
#include <linux/vmalloc.h>

/* Kernels before 5.12 do not have this header. */
#ifdef CONFIG_KFENCE
#include <linux/kfence.h>
#else
#define is_kfence_address(address)	false
#endif

#include "o2probe.h"

/* The maximum time in seconds for which a fault thread spins or waits. */
#define O2PROBE_FAULT_SECS	30

struct o2probe_fault {
	const char	*fa_name;
	void		(*fa_cause)(void);
};

static DEFINE_MUTEX(o2probe_mutex);
static DEFINE_MUTEX(o2probe_other_mutex);

static void o2probe_warn_on(void)
{
	WARN_ON(1);
}

static void o2probe_warn(void)
{
	WARN(1, "o2probe: warns as %s asked\n", "somebody");
}

static void o2probe_bug(void)
{
	BUG();
}

static void o2probe_null(void)
{
	struct completion *none = NULL;

	OPTIMIZER_HIDE_VAR(none);
	WRITE_ONCE(none->done, 1);
}

/* Causes a page fault by reading the guard page after a vmalloc() area. */
static void o2probe_page(void)
{
	char *page = vmalloc(PAGE_SIZE);

	if (!page)
		return;
	OPTIMIZER_HIDE_VAR(page);
	READ_ONCE(page[PAGE_SIZE]);
	vfree(page);
}

/* Dereferences a pointer that has the slab poison value of freed memory. */
static void o2probe_poison(void)
{
	unsigned long value = 0x6b6b6b6b6b6b6b6bUL;

	OPTIMIZER_HIDE_VAR(value);
	READ_ONCE(*(char *)value);
}

static noinline int o2probe_recurse(int depth)
{
	char frame[256];

	memset(frame, depth, sizeof(frame));
	barrier_data(frame);
	if (!depth)
		return frame[0];
	return o2probe_recurse(depth - 1) + frame[depth % sizeof(frame)];
}

static void o2probe_stack(void)
{
	o2probe_recurse(THREAD_SIZE / 128);
}

static void o2probe_list_add(void)
{
	struct list_head list, one, other;

	INIT_LIST_HEAD(&list);
	list_add(&one, &list);
	list.next = &other;
	list_add(&other, &list);
}

static void o2probe_list_del(void)
{
	struct list_head list, one;

	INIT_LIST_HEAD(&list);
	list_add(&one, &list);
	list_del(&one);
	list_del(&one);
}

static void o2probe_refcount(void)
{
	refcount_t count = REFCOUNT_INIT(0);

	refcount_inc(&count);
}

static void o2probe_shift(void)
{
	unsigned int bits = 40, one = 1;

	OPTIMIZER_HIDE_VAR(bits);
	one <<= bits;
	OPTIMIZER_HIDE_VAR(one);
}

/*
 * Reads a freed object. KASAN checks every object, but KFENCE guards only a
 * sample, so allocate until an object is one that KFENCE guards.
 */
static void o2probe_use_after_free(void)
{
	unsigned long end = jiffies + O2PROBE_FAULT_SECS * HZ;
	bool seen = false;
	char *object;

	while (!seen && time_before(jiffies, end)) {
		object = kmalloc(64, GFP_KERNEL);
		if (!object)
			return;
		seen = IS_ENABLED(CONFIG_KASAN) || is_kfence_address(object);
		kfree(object);
		OPTIMIZER_HIDE_VAR(object);
		if (seen)
			READ_ONCE(object[8]);
		cond_resched();
	}
}

/*
 * Causes "scheduling while atomic". The scheduler resets the preempt count when
 * it reports the bug, so no preempt_enable() follows.
 */
static void o2probe_atomic(void)
{
	preempt_disable();
	msleep(20);
	/* Prevents a tail call, which would hide this function in the trace. */
	barrier();
}

static void o2probe_might_sleep(void)
{
	preempt_disable();
	might_sleep();
	preempt_enable();
}

/*
 * Causes an RCU stall. The CPU runs nothing else while it spins, so a grace
 * period must already be in progress.
 */
static void o2probe_spin(void)
{
	unsigned long asked, end = jiffies + O2PROBE_FAULT_SECS * HZ;

	do {
		asked = start_poll_synchronize_rcu();
		schedule();
	} while (get_state_synchronize_rcu() == asked ||
		 poll_state_synchronize_rcu(asked));
	preempt_disable();
	while (time_before(jiffies, end))
		cpu_relax();
	preempt_enable();
}

static void o2probe_hang(void)
{
	DECLARE_COMPLETION_ONSTACK(never);

	wait_for_completion_timeout(&never, O2PROBE_FAULT_SECS * HZ);
}

static void o2probe_hang_io(void)
{
	DECLARE_COMPLETION_ONSTACK(never);

	wait_for_completion_io_timeout(&never, O2PROBE_FAULT_SECS * HZ);
}

/*
 * Holds a mutex for a long time. Trigger this fault twice: the second thread
 * blocks on the mutex and is reported as a hung task.
 */
static void o2probe_hang_mutex(void)
{
	mutex_lock(&o2probe_mutex);
	ssleep(O2PROBE_FAULT_SECS);
	mutex_unlock(&o2probe_mutex);
}

static void o2probe_lock_cycle(void)
{
	mutex_lock(&o2probe_mutex);
	mutex_lock(&o2probe_other_mutex);
	mutex_unlock(&o2probe_other_mutex);
	mutex_unlock(&o2probe_mutex);

	mutex_lock(&o2probe_other_mutex);
	mutex_lock(&o2probe_mutex);
	mutex_unlock(&o2probe_mutex);
	mutex_unlock(&o2probe_other_mutex);
}

/* Takes two locks of the same lockdep class, like the locks of two inodes. */
static void o2probe_lock_twice(void)
{
	struct mutex mutexes[2]; /* of one class */
	int i;

	for (i = 0; i < ARRAY_SIZE(mutexes); i++)
		mutex_init(&mutexes[i]);
	mutex_lock(&mutexes[0]);
	mutex_lock(&mutexes[1]);
	mutex_unlock(&mutexes[1]);
	mutex_unlock(&mutexes[0]);
}

static void o2probe_no_rcu(void)
{
	static struct completion __rcu *none;

	(void)rcu_dereference(none);
}

static void o2probe_lock_kept(void)
{
	mutex_lock(&o2probe_other_mutex);
}

static const struct o2probe_fault o2probe_faults[] = {
	{ "warn_on", o2probe_warn_on },
	{ "warn", o2probe_warn },
	{ "bug", o2probe_bug },
	{ "null", o2probe_null },
	{ "page", o2probe_page },
	{ "poison", o2probe_poison },
	{ "stack", o2probe_stack },
	{ "list_add", o2probe_list_add },
	{ "list_del", o2probe_list_del },
	{ "refcount", o2probe_refcount },
	{ "shift", o2probe_shift },
	{ "use_after_free", o2probe_use_after_free },
	{ "atomic", o2probe_atomic },
	{ "might_sleep", o2probe_might_sleep },
	{ "spin", o2probe_spin },
	{ "hang", o2probe_hang },
	{ "hang_io", o2probe_hang_io },
	{ "hang_mutex", o2probe_hang_mutex },
	{ "lock_cycle", o2probe_lock_cycle },
	{ "lock_twice", o2probe_lock_twice },
	{ "no_rcu", o2probe_no_rcu },
	{ "lock_kept", o2probe_lock_kept },
};

static int o2probe_fault_thread(void *data)
{
	const struct o2probe_fault *fault = data;

	fault->fa_cause();
	/* If the fault kills this thread, the module reference is never dropped. */
	module_put_and_kthread_exit(0);
}

static ssize_t o2probe_fault_write(struct file *file, const char __user *from,
				   size_t count, loff_t *pos)
{
	const struct o2probe_fault *fault = o2probe_faults;
	struct task_struct *task;
	char line[O2PROBE_LINE_LEN];
	int ret = o2probe_copy_user_line(line, from, count);

	if (ret)
		return ret;
	while (strcmp(line, fault->fa_name))
		if (++fault == o2probe_faults + ARRAY_SIZE(o2probe_faults))
			return -EINVAL;
	/* This line marks the start of the report in the kernel log. */
	pr_notice("o2probe: fault %s\n", line);
	__module_get(THIS_MODULE);
	task = kthread_run(o2probe_fault_thread, (void *)fault, "o2probe");
	if (IS_ERR(task)) {
		module_put(THIS_MODULE);
		return PTR_ERR(task);
	}
	return count;
}

static const struct file_operations o2probe_fault_fops = {
	.owner		= THIS_MODULE,
	.open		= simple_open,
	.write		= o2probe_fault_write,
	.llseek		= noop_llseek,
};

int o2probe_fault_init(struct dentry *dir)
{
	debugfs_create_file("fault", 0200, dir, NULL, &o2probe_fault_fops);
	return 0;
}
