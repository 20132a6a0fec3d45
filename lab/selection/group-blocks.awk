# SPDX-License-Identifier: GPL-2.0-or-later
# Writes the rows of cases/selection/coverage.tsv. The input has a line "case NAME CHECKPOINT" for each case, followed by a line
# "MODULE OFFSET" for each basic block that the case has executed. Blocks with the same set of cases share one row.

BEGIN { OFS = "\t" }

$1 == "case" {
  cases++
  if (!($3 in checkpoint)) checkpoint[$3] = ++checkpoints
  print "case", $2, checkpoint[$3]
  next
}

{ cases_of[$0] = cases_of[$0] " " cases }

function hexadecimal(list,    numbers, count, digit, i, text) {
  count = split(list, numbers, " ")
  for (i = 1; i <= count; i++) digit[int((numbers[i] - 1) / 4)] += 2 ^ (3 - (numbers[i] - 1) % 4)
  for (i = 0; i * 4 < cases; i++) text = text sprintf("%x", digit[i])
  sub(/0+$/, "", text)
  return text
}

END {
  for (block in cases_of) {
    split(block, part, " ")
    blocks[part[1] OFS cases_of[block]]++
  }
  fflush()
  sort = "sort -k1,1 -k3,3 | awk -v OFS='\t' '$1 != last { print \"module\", last = $1 } { print $2, $3 }'"
  for (group in blocks) {
    split(group, part, OFS)
    print part[1], blocks[group], hexadecimal(part[2]) | sort
  }
  close(sort)
}
