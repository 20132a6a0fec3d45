/* SPDX-License-Identifier: GPL-2.0-only */
/* The forms that a mutated site takes in the kernel patched@mutants. */

#ifndef O2CLUSTER_MUTANTS_H
#define O2CLUSTER_MUTANTS_H

#include <linux/types.h>

/* Reports that the mutant makes a difference now. Returns true if it is on. */
bool o2mutant_acts(unsigned int number);

static inline bool o2mutant_choose(unsigned int number, bool mutated,
				   bool original)
{
	return mutated != original && o2mutant_acts(number) ? mutated : original;
}

/* "+ 0" promotes a bit field, which __auto_type refuses. */
#define o2mutant_shift(number, shifted, left, original, right) ({	\
	__auto_type __l = (left) + 0;					\
	__auto_type __r = (right) + 0;					\
	o2mutant_choose(number, __l shifted __r, __l original __r);	\
})

#endif /* O2CLUSTER_MUTANTS_H */
