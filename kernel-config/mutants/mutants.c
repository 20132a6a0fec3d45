// SPDX-License-Identifier: GPL-2.0-only
/*
 * The parameter ocfs2_nodemanager.mutants lists the mutants that are on, as in
 * "3,7-9". No mutant has the number 0. Reached mutants are reported on the
 * console, because the node may be about to fence itself.
 */

#include <linux/bitmap.h>
#include <linux/moduleparam.h>
#include <linux/printk.h>

#include "mutants.h"

#define O2MUTANT_LIMIT	256

static DECLARE_BITMAP(enabled, O2MUTANT_LIMIT);
static DECLARE_BITMAP(reached, O2MUTANT_LIMIT);

bool o2mutant_acts(unsigned int number)
{
	if (!test_and_set_bit(number, reached))
		pr_info("o2mutant: reached %u;\n", number);
	return test_bit(number, enabled);
}

/* The lab writes the parameter after it has restored a checkpoint. */
static int o2mutant_set(const char *text, const struct kernel_param *kp)
{
	DECLARE_BITMAP(wanted, O2MUTANT_LIMIT);
	int ret = bitmap_parselist(text, wanted, O2MUTANT_LIMIT);

	if (ret)
		return ret;
	pr_info("o2mutant: set-up %*pbl;\n", O2MUTANT_LIMIT, reached);
	bitmap_zero(reached, O2MUTANT_LIMIT);
	bitmap_copy(enabled, wanted, O2MUTANT_LIMIT);
	return 0;
}

static const struct kernel_param_ops o2mutant_ops = {
	.set = o2mutant_set,
};
module_param_cb(mutants, &o2mutant_ops, NULL, 0200);
