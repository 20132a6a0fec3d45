// SPDX-License-Identifier: GPL-2.0-or-later
/* The source that mutants_test.sh mutates. The arguments are the mutants to turn on. */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#define mlog(text) (void)(text)

static char **enabled;

bool o2mutant_acts(unsigned int number)
{
	for (char **one = enabled; *one; one++)
		if (atoi(*one) == number)
			return true;
	return false;
}

static int decide(int nodes)
{
	int votes;
	void *memory;

	votes = 1;
	memory = malloc(1);
	if (!memory)
		return -1;
	if (nodes > 7)
		mlog("many; if (a < b) {");
	if (abs(nodes) + 1 < 3 && /* a > b */ nodes != 9)
		votes += 10;
	else
		votes += 100;
	if (nodes-- == 3)
		goto out;
	votes += 10;
out:
	free(memory);
	return votes + nodes;
}

int main(int argc, char **argv)
{
	enabled = argv + 1;
	printf("%d %d %d\n", decide(1), decide(2), decide(3));
}
