#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Reports the line coverage of the files that the series changes, summed over all cases of a run on the gcov kernel.
# Usage: kernel-config/coverage.sh [RUN_DIR [KERNEL_DIR]]   (results/latest, build/kernel/gcov)
# Prints one line per file: the number of executable lines, the percentage that ran, and the same for the lines that the series
# adds. Then prints every new line that never ran. A line is new if its text occurs in no unpatched file of its directory, so
# moved code does not count. The counters of a node that was fenced or powered off are lost.
# Exit codes: 0 success, 2 the run has no counters, 3 a tool or the kernel is missing.
set -euo pipefail

unset CDPATH
repository=$(cd "$(dirname "$0")/.." && pwd)
run=${1:-$repository/results/latest}
kernel=${2:-$repository/build/kernel/gcov}
die() {
  printf 'coverage.sh: %s\n' "$2" >&2
  exit "$1"
}
# Only the gcov of the kernel's compiler can read its counters (kernel_gcc in lib/common.sh).
for tool in /usr/bin/gcov /usr/bin/gcov-tool tar jq; do command -v "$tool" >/dev/null || die 3 "$tool is missing: run \`make deps\`"; done
[[ -d $kernel/coverage ]] || die 3 "$kernel/coverage: not found: run \`make kernel KERNEL=gcov\`"
mapfile -t archives < <(find "$run/" -name 'coverage-node*.tar.gz' | LC_ALL=C sort)
((${#archives[@]})) || die 2 "$run: the run has no coverage data (coverage-node*.tar.gz): run the cases with --kernel gcov"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# Merge the counters of all nodes and cases into one tree.
for archive in "${archives[@]}"; do
  rm -rf "$scratch/one" "$scratch/raw"
  mkdir -p "$scratch/raw" "$scratch/one"
  # The clock of a node may be ahead of the host's, and tar would warn about each file.
  tar --touch -xzf "$archive" -C "$scratch/raw"
  # The archive has the counters below the absolute path of the build directory.
  root=$(find "$scratch/raw" -type d -path '*/fs/ocfs2' -print -quit)
  [[ -n $root ]] || continue
  mv "${root%/ocfs2}" "$scratch/one/fs"
  if [[ -d $scratch/sum ]]; then
    /usr/bin/gcov-tool merge "$scratch/sum" "$scratch/one" -o "$scratch/next" >/dev/null 2>&1 || die 3 "$archive: gcov-tool cannot merge it"
    rm -rf "$scratch/sum"
    mv "$scratch/next" "$scratch/sum"
  else
    mv "$scratch/one" "$scratch/sum"
  fi
done
[[ -d $scratch/sum ]] || die 2 "$run: the run has no coverage counters for fs/ocfs2"

source=$(jq -r .source.version "$kernel/build.json")
# The directory name must match the field `key` in lib/source.sh.
pristine=${XDG_CACHE_HOME:-$HOME/.cache}/o2lab/kernel/src/debian-${source//[^A-Za-z0-9.+-]/_}
[[ -d $pristine/fs/ocfs2 ]] || die 3 "$pristine: the unpatched source was not found: run \`make kernel\`"

# The .gcno files refer to the sources as ../src, relative to the object tree.
ln -s "$(realpath "$kernel/coverage")" "$scratch/src"
cd "$kernel/coverage"
printf '%-36s %7s %8s %7s %8s\n' file lines ran new ran
: >"$scratch/missing"
while IFS= read -r file; do
  if [[ -f $pristine/$file ]] && cmp -s "$file" "$pristine/$file"; then continue; fi
  counters=$scratch/sum/${file%.c}.gcda
  rm -rf "$scratch/gcov"
  mkdir "$scratch/gcov"
  cp "${file%.c}.gcno" "$scratch/gcov/"
  if [[ -f $counters ]]; then cp "$counters" "$scratch/gcov/"; fi
  (cd "$scratch/gcov" && /usr/bin/gcov "$(basename "${file%.c}.gcno")" >/dev/null 2>&1)
  [[ -f $scratch/gcov/${file##*/}.gcov ]] || continue # the file has no executable code
  cat "$pristine/${file%/*}"/*.[ch] >"$scratch/old"
  awk -v file="$file" -v missing="$scratch/missing" '
    function trim(text) { gsub(/^[ \t]+|[ \t]+$/, "", text); return text }
    FILENAME == ARGV[1] { old[trim($0)]; next }
    FILENAME == ARGV[2] { text[FNR] = $0; next }
    {
      split($0, part, ":"); count = trim(part[1]); number = part[2] + 0
      if (number == 0 || count == "-") next
      lines++; ran += count !~ /#|=/
      if (trim(text[number]) in old) next
      added++
      if (count ~ /#|=/) printf "%s:%d:%s\n", file, number, text[number] >>missing
      else added_ran++
    }
    END {
      printf "%-36s %7d %7.1f%% %7d", file, lines, lines ? 100 * ran / lines : 0, added
      if (added) printf " %7.1f%%\n", 100 * added_ran / added
      else print "        -"
    }
  ' "$scratch/old" "$file" "$scratch/gcov/$(basename "$file").gcov"
done < <(find fs/ocfs2 -name '*.c' | LC_ALL=C sort) | tee "$scratch/table"
awk '{ lines += $2; ran += $2 * $3 / 100; added += $4; added_ran += $4 * $5 / 100 }
  END { printf "%-36s %7d %7.1f%% %7d %7.1f%%\n", "all", lines, 100 * ran / lines, added, added ? 100 * added_ran / added : 0 }' "$scratch/table"
printf '\nnew lines that never ran:\n'
cat "$scratch/missing"
