// SPDX-License-Identifier: GPL-2.0-only
/*
 * The fault park: one task waits at one place until it is released. A place is
 * FUNCTION:MOMENT:CALLEE:N, for the Nth call of CALLEE in the text of FUNCTION.
 * /proc/o2park takes one command with each write:
 *
 *   record			count the unlocks after which a task could wait
 *   calls FUNCTION		also count the other calls in this function
 *   park PLACE NTH TASK VIA	park the NTH matching task; "*" matches any
 *   release			end the park or the recording
 *
 * Reading the file gives a line "PLACE TASK VIA COUNT FIRST BURST" for each place.
 * TASK is the name of the task without its suffix. VIA is the nearest caller in
 * another cluster module, or "-". It separates the many uses of the code that
 * sends a message. FIRST is the time of the first visit, in milliseconds since
 * the start of the recording. BURST counts the visits before the first pause of
 * a second. Within the functions of the command "calls", a place that was reached
 * in atomic context has the line "PLACE - - 0".
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/hash.h>
#include <linux/jiffies.h>
#include <linux/kallsyms.h>
#include <linux/proc_fs.h>
#include <linux/seq_file.h>
#include <linux/stacktrace.h>
#include <linux/uaccess.h>
#include <linux/wait.h>

#include "o2sleep.h"

#define VISIT_BITS	13
#define BURST_PAUSE_MS	1000
#define MAX_FRAMES	16
#define NAME_SIZE	128
#define NAME_FORMAT	"%127s"

enum moment {
	AFTER_UNLOCK,	/* the callee is an unlock, or ends with a jump to one */
	BEFORE_CALL,
	ON_RETURN,	/* recorded as BEFORE_CALL */
};

static const char *const moment_names[] = { "after", "before", "return" };

/* A task at a place. */
struct visit {
	void *call, *via;
	char task[TASK_COMM_LEN];
	enum moment moment;
	unsigned int count, first_ms, burst, burst_end_ms;
};

/* Protects the recording and the park. Only the visits that these concern take it. */
static DEFINE_SPINLOCK(lock);
static bool is_recording;
static unsigned long recording_start;
static struct visit visits[1 << VISIT_BITS];
static unsigned int visit_count;
/* The calls that were made in atomic context. Interrupts add to this set, so it has no lock. */
static void *atomic_calls[1 << VISIT_BITS];

static struct {
	void *call;		/* NULL unless the park waits for its task */
	enum moment moment;
	unsigned int remaining;
	char task[NAME_SIZE], via_name[NAME_SIZE];
	struct o2sleep_function via;
	bool is_armed;
	struct task_struct *chosen;
	char callers[400];
} park;
static DECLARE_WAIT_QUEUE_HEAD(releases);
/* Of the one task that will return to o2sleep_return_stub(), which may be long after the release. */
static void *return_address;

/* Returns the number of frames, starting with that of @visit->call. */
static unsigned int describe_visit(struct visit *visit, unsigned long *frames)
{
	unsigned int i, first = 0, count = stack_trace_save(frames, MAX_FRAMES, 0);
	int module = o2sleep_module_of(visit->call);

	for (i = 0; i < sizeof(visit->task) - 1 && !strchr("/-: ", current->comm[i]); i++)
		visit->task[i] = current->comm[i];
	while (first < count && frames[first] != (unsigned long)visit->call)
		first++;
	count -= first;
	memmove(frames, frames + first, count * sizeof(*frames));
	for (i = 0; i < count && !visit->via; i++) {
		int other = o2sleep_module_of((void *)frames[i]);

		if (other >= 0 && other != module)
			visit->via = (void *)frames[i];
	}
	return count;
}

static void record_visit(const struct visit *visit)
{
	unsigned int at = hash_long((unsigned long)visit->call ^ (unsigned long)visit->via << 16, VISIT_BITS);
	unsigned int now = jiffies_to_msecs(jiffies - recording_start);

	while (visits[at].call && memcmp(&visits[at], visit, offsetof(struct visit, count)))
		at = (at + 1) % ARRAY_SIZE(visits);
	if (!visits[at].call) {
		/* The table keeps a free entry, at which a search ends. */
		if (visit_count + 1 == ARRAY_SIZE(visits))
			return;
		visit_count++;
		visits[at] = *visit;
		visits[at].first_ms = now;
	}
	if (!visits[at].count || now - visits[at].burst_end_ms < BURST_PAUSE_MS) {
		visits[at].burst++;
		visits[at].burst_end_ms = now;
	}
	visits[at].count++;
}

static void record_atomic_call(void *call)
{
	unsigned int i, first = hash_ptr(call, VISIT_BITS);

	for (i = 0; i < ARRAY_SIZE(atomic_calls); i++) {
		void **slot = &atomic_calls[(first + i) % ARRAY_SIZE(atomic_calls)];
		void *owner = READ_ONCE(*slot) ?: cmpxchg(slot, NULL, call);

		if (!owner || owner == call)
			return;
	}
}

static bool matches_park(const struct visit *visit)
{
	if (park.call != visit->call || (park.moment == AFTER_UNLOCK) != (visit->moment == AFTER_UNLOCK) ||
	    (park.moment == ON_RETURN && return_address) ||
	    (strcmp(park.task, "*") && strcmp(park.task, visit->task)))
		return false;
	if (!strcmp(park.via_name, "-"))
		return !visit->via;
	return !park.via.start || (unsigned long)((u8 *)visit->via - park.via.start - 1) < park.via.size;
}

/* Records the visit. Returns the moment at which the current task must park, or -1. */
static int visit_call(void *call, enum moment moment)
{
	struct visit visit = { .call = call, .moment = moment };
	unsigned long frames[MAX_FRAMES];
	unsigned int i, count, length = 0;
	int result = -1;

	if ((!READ_ONCE(is_recording) && READ_ONCE(park.call) != call) || !o2sleep_may_sleep())
		return result;
	count = describe_visit(&visit, frames);
	spin_lock(&lock);
	if (is_recording)
		record_visit(&visit);
	if (matches_park(&visit) && !--park.remaining) {
		result = park.moment;
		if (result == ON_RETURN)
			return_address = call;
		park.call = NULL;
		park.chosen = current;
		scnprintf(park.callers, sizeof(park.callers), "%ps", call);
		for (i = 0; i < count; i++)
			length += scnprintf(park.callers + length, sizeof(park.callers) - length, "%s%ps",
					    i ? " < " : "", (void *)frames[i]);
	}
	spin_unlock(&lock);
	return result;
}

/* The state TASK_IDLE causes no report of a hung task, and no signal ends it. */
static void wait_for_release(void)
{
	if (READ_ONCE(park.chosen) != current || !o2sleep_may_sleep())
		return;
	pr_notice("parked %s in %s\n", current->comm, park.callers);
	wait_event_idle(releases, READ_ONCE(park.chosen) != current);
}

void o2sleep_after_unlock(void *call)
{
	if (visit_call(call, AFTER_UNLOCK) == AFTER_UNLOCK)
		wait_for_release();
}

void *o2sleep_before_call(void **return_slot)
{
	void *call = *return_slot;
	int moment = visit_call(call, BEFORE_CALL);

	if (READ_ONCE(is_recording) && !o2sleep_may_sleep())
		record_atomic_call(call);
	if (moment == BEFORE_CALL)
		wait_for_release();
	if (moment == ON_RETURN)
		*return_slot = o2sleep_return_stub;
	return o2sleep_callee_of(call);
}

void *o2sleep_after_call(void)
{
	wait_for_release();
	return xchg(&return_address, NULL);
}

static void release(void)
{
	spin_lock(&lock);
	is_recording = false;
	park.is_armed = false;
	park.call = NULL;
	park.chosen = NULL;
	spin_unlock(&lock);
	wake_up_all(&releases);
}

static int start_recording(void)
{
	int error = o2sleep_redirect_unlocks();

	if (error)
		return error;
	spin_lock(&lock);
	memset(visits, 0, sizeof(visits));
	memset(atomic_calls, 0, sizeof(atomic_calls));
	visit_count = 0;
	recording_start = jiffies;
	is_recording = true;
	spin_unlock(&lock);
	return 0;
}

/* Returns -ENOENT if this kernel has no such place. */
static int arm_park(char *arguments)
{
	char function[NAME_SIZE], callee[NAME_SIZE], moment_name[8];
	unsigned int ordinal;
	int moment, error;
	void *call;

	if (park.is_armed)
		return -EBUSY;
	strreplace(arguments, ':', ' ');
	if (sscanf(arguments, NAME_FORMAT " %7s " NAME_FORMAT " %u %u " NAME_FORMAT " " NAME_FORMAT, function,
		   moment_name, callee, &ordinal, &park.remaining, park.task, park.via_name) != 7)
		return -EINVAL;
	moment = match_string(moment_names, ARRAY_SIZE(moment_names), moment_name);
	if (moment < 0 || !ordinal || !park.remaining)
		return -EINVAL;
	call = o2sleep_find_call(function, callee, ordinal);
	park.via.start = NULL;
	if (!call || (!strchr("*-", park.via_name[0]) && !o2sleep_find_function(park.via_name, &park.via)))
		return -ENOENT;
	error = o2sleep_redirect_unlocks();
	if (!error && moment != AFTER_UNLOCK)
		error = o2sleep_redirect_call(call);
	if (error)
		return error;
	spin_lock(&lock);
	park.moment = moment;
	park.call = call;
	park.is_armed = true;
	spin_unlock(&lock);
	return 0;
}

static ssize_t control_write(struct file *file, const char __user *from, size_t size, loff_t *position)
{
	char buffer[5 * NAME_SIZE] = "", *text;
	int error = 0;

	if (size >= sizeof(buffer) || copy_from_user(buffer, from, size))
		return -EINVAL;
	text = strim(buffer);
	mutex_lock(&o2sleep_mutex);
	if (!strcmp(text, "release"))
		release();
	else if (!strcmp(text, "record"))
		error = start_recording();
	else if (str_has_prefix(text, "calls "))
		error = o2sleep_redirect_calls_in(text + strlen("calls "));
	else if (str_has_prefix(text, "park "))
		error = arm_park(text + strlen("park "));
	else
		error = -EINVAL;
	mutex_unlock(&o2sleep_mutex);
	return error ?: size;
}

static int control_show(struct seq_file *file, void *unused)
{
	static char function[KSYM_SYMBOL_LEN], callee[KSYM_SYMBOL_LEN];
	const struct visit *visit;
	void **call;

	mutex_lock(&o2sleep_mutex);
	o2sleep_find_targets();
	for (visit = visits; visit < visits + ARRAY_SIZE(visits); visit++) {
		unsigned int ordinal = visit->call ? o2sleep_name_call(visit->call, function, callee) : 0;

		if (!ordinal || !visit->task[0])
			continue;
		seq_printf(file, "%s:%s:%s:%u %s ", function, moment_names[visit->moment], callee, ordinal, visit->task);
		if (visit->via)
			o2sleep_name_address(visit->via, function);
		seq_printf(file, "%s %u %u %u\n", visit->via ? function : "-", visit->count, visit->first_ms,
			   visit->burst);
	}
	for (call = atomic_calls; call < atomic_calls + ARRAY_SIZE(atomic_calls); call++) {
		unsigned int ordinal = *call ? o2sleep_name_call(*call, function, callee) : 0;

		if (ordinal)
			seq_printf(file, "%s:%s:%s:%u - - 0\n", function, moment_names[BEFORE_CALL], callee, ordinal);
	}
	mutex_unlock(&o2sleep_mutex);
	return 0;
}

static int control_open(struct inode *inode, struct file *file)
{
	return single_open_size(file, control_show, NULL, 128 * PAGE_SIZE);
}

static const struct proc_ops control_operations = {
	.proc_open = control_open,
	.proc_read = seq_read,
	.proc_write = control_write,
	.proc_lseek = seq_lseek,
	.proc_release = single_release,
};

int __init o2sleep_init_parks(void)
{
	return proc_create("o2park", 0600, NULL, &control_operations) ? 0 : -ENOMEM;
}
