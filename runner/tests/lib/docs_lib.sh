# shellcheck shell=bash disable=SC2154 # lib.sh sets tmp
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks the commands, names and links of a Markdown page against the program and the source tree. Source lib.sh first, and call
# these functions in the top directory of the checkout. A function problems_* prints one line for each problem.

source_dirs=(.ci cases images kernel-config lab runner)
# Events and logical volumes have names such as lab/gone, so a path in lab/ needs a dot or a second slash.
top_path='^((\.ci|images|kernel-config|runner)/|lab/.*[./])'
optional_part='^\[[A-Z-]|[A-Z…]]$' # as in [--volume N]

o2lab_commands=$(lab help --all | sed -nE 's/^  ([a-z-]+)  +[A-Z].*/\1/p')
fault_kinds=$(lab help fault | sed -n '/^WHAT:/,/^$/p' | sed -nE 's/^  ([a-z-]+) .*/\1/p')
mapfile -t case_names < <(lab list | cut -d' ' -f1)
make_targets=$(sed -nE 's/^([a-z-]+):.*/\1/p' Makefile)
variables=$({
  grep -rhoIE '\$[{(]?[A-Z][A-Z0-9_]+|getenv\("[A-Z0-9_]+' --exclude='*.md' --exclude='*.patch' Makefile "${source_dirs[@]}"
  echo GTEST_COLOR
} | grep -oE '[A-Z][A-Z0-9_]+' | sort -u)
declare -A parser_errors=() anchors=()

has_line() { [[ $'\n'$1$'\n' == *$'\n'"$2"$'\n'* ]]; } # LINES LINE

is_placeholder() { [[ $1 =~ (^|[^A-Za-z])[A-Z][A-Z_]*([^a-zA-Z]|$) || $1 == *[\$*…]* ]]; }

parts_of() { LC_ALL=C awk -f runner/tests/lib/markdown.awk "$1"; }

problems_of_case_name() { # NAME, which may have wildcards
  local name
  # These suites hold the user's own cases, the examples, and the failed builds of a CI report.
  [[ ! $1 =~ ^(Case|Script|Suite|Repro|Reproducer|Configuration)\. ]] || return 0
  for name in "${case_names[@]}"; do
    # shellcheck disable=SC2053 # a pattern
    [[ $name != ${1%%/*} && $name != $1.* ]] || return 0
  done
  echo "no case matches $1"
}

problems_of_variable() { has_line "$variables" "${1%%=*}" || echo "nothing reads the variable ${1%%=*}"; }

# The parser stops at its first error. If that error is excused, the options are looked up in the command's help instead.
problems_of_option_names() { # COMMAND ARGUMENT…
  local word help
  help=$(lab help "$1" --all)
  for word in "${@:2}"; do
    [[ $word != -- ]] || break
    [[ $word != --[a-z]* || $word == --gtest_* || $help =~ \ "${word%%=*}"[\ ,$'\n'] ]] || echo "o2lab $1 has no option $word"
  done
}

# is_excused KIND ERROR ARGUMENT…: a placeholder is not a valid value, inline code may be a fragment, --resume reads its
# directory before the parser runs, and the parser reads the reader's kernel tree.
is_excused() {
  local word
  [[ $2 != *'unknown option'* && $2 != *'no such command'* ]] || return 1
  [[ $2 != 'o2lab: --resume '*': '* && $2 != *'/progress.jsonl: '* ]] || return 0
  [[ $2 != *' ~/linux'*': no such file or directory'* ]] || return 0
  [[ $1 != inline || ! $2 =~ required|requires|missing|'At least'|'--resume takes' ]] || return 0
  for word in "${@:3}"; do
    if is_placeholder "$word" && [[ $2 == *"$word"* ]]; then return 0; fi
  done
  return 1
}

problems_of_o2lab() { # KIND ARGUMENT…
  local kind=$1 word error arguments=()
  shift
  for word; do
    if [[ $word =~ $optional_part ]]; then word=${word#[} word=${word%]}; fi
    arguments+=("$word")
  done
  ((${#arguments[@]})) && ! is_placeholder "$1" || return 0
  if [[ $1 == help ]] && is_placeholder "${2-}"; then return; fi
  if [[ ! -v parser_errors["${arguments[*]}"] ]]; then
    error=$(O2LAB_PARSE_ONLY=1 lab "${arguments[@]}" 2>&1 >/dev/null </dev/null) || error=${error:-exit code $?}
    parser_errors["${arguments[*]}"]=${error%%$'\n'*}
  fi
  error=${parser_errors["${arguments[*]}"]}
  if [[ -n $error ]]; then
    if is_excused "$kind" "$error" "${arguments[@]}"; then problems_of_option_names "${arguments[@]}"; else echo "$error"; fi
  fi
  if [[ $1 == fault && ${2-} == [a-z]* ]] && ! has_line "$fault_kinds" "$2"; then echo "there is no fault $2"; fi
  [[ $1 =~ ^(run|list|series|bisect|try|history|plan)$ ]] || return 0
  for word in "${@:2}"; do
    [[ $word != -- ]] || break
    if [[ $word =~ ^[A-Z][a-z][A-Za-z0-9]*(\.[A-Z*].*)?$ ]]; then problems_of_case_name "$word"; fi
  done
}

problems_of_make() { # ARGUMENT…
  local word values
  # These options and the targets *config belong to the kernel's Makefile.
  [[ ! " $*" =~ \ (-C|[OM]=) ]] || return 0
  for word; do
    read -ra values <<<"${word#*=}"
    case $word in
      -* | *config) ;;
      CASES=* | ARGS=*) if [[ $1 == lab-test ]]; then problems_of_o2lab inline run "${values[@]}"; fi ;;
      *=*) problems_of_variable "$word" ;;
      *) has_line "$make_targets" "$word" || is_placeholder "$word" || echo "the Makefile has no target $word" ;;
    esac
  done
}

problems_of_script() { # PATH ARGUMENT…
  local word
  if [[ ! -e $1 ]]; then
    [[ $1 != *.md ]] && is_placeholder "$1" || echo "$1 does not exist"
    return
  fi
  for word in "${@:2}"; do
    [[ $word != -- ]] || break
    # A script may pass options on to o2lab, and submit.sh passes all of its options to sbatch.
    [[ $word != --[a-z]* || $1 == */submit.sh ]] || grep -qF -- "${word%%=*}" "$1" || [[ -z $(problems_of_option_names run "$word") ]] ||
      echo "$1 has no option $word"
  done
}

problems_of_command() { # KIND WORD…
  local kind=$1 assignments=() word
  shift
  while (($# > 1)) && [[ $1 =~ ^([A-Z_]+=.*|sudo|time|[0-9*]+)$ ]]; do
    if [[ $1 == *=* ]]; then assignments+=("$1"); fi
    shift
  done
  if [[ "${*:1:3}" == 'git bisect run' ]] && (($# > 3)); then shift 3; fi
  if [[ $1 == lab/container/o2lab && ${2-} == make ]]; then shift; fi
  case $1 in
    o2lab | */o2lab) if [[ ${2-} != stop ]]; then problems_of_o2lab "$kind" "${@:2}"; fi ;;
    make) problems_of_make "${@:2}" ;;
    fault | heal) problems_of_o2lab "$kind" "$@" ;;
    o2lab-nightly | */nightly/o2lab-nightly) problems_of_o2lab "$kind" nightly "${@:2}" ;;
    *)
      if [[ $1 =~ $top_path || ($kind == block && $1 == cases/*) ]]; then
        problems_of_script "$@"
      elif [[ $1 =~ ^[a-z]+/[a-z_0-9/]+\.(h|cc)$ && -d runner/src/${1%%/*} ]]; then
        problems_of_script "runner/src/$1"
      elif [[ $kind == inline && ${2-} == --[a-z]* ]] && has_line "$o2lab_commands" "$1"; then
        problems_of_o2lab inline "$@"
      elif [[ $kind == inline && $1 =~ ^[A-Z][a-z][A-Za-z0-9]*\.[A-Z*][A-Za-z0-9*/_]*$ ]]; then
        problems_of_case_name "$1"
      fi
      return
      ;;
  esac
  for word in "${assignments[@]}"; do problems_of_variable "$word"; done
}

problems_of_link() { # PAGE TARGET
  local file=${2%%#*}
  [[ $2 != *:* ]] || return 0
  if [[ -z $file ]]; then file=$1; else file=$(dirname "$1")/$file; fi
  if [[ ! -e $file ]]; then
    echo "dead link: $2"
  elif [[ $2 == *#* && $file == *.md ]]; then
    [[ -v anchors[$file] ]] || anchors[$file]=$(parts_of "$file" | sed -n 's/^anchor\x1f[0-9]*\x1f//p')
    has_line "${anchors[$file]}" "${2#*#}" || echo "dead anchor: $2"
  fi
}

# Runs in the calling shell, so that the results of the parser are kept for later pages.
problems_of_page() { # PAGE
  local part problem
  while IFS=$'\x1f' read -ra part; do
    case ${part[0]} in
      link) problems_of_link "$1" "${part[2]}" ;;
      block | inline) if ((${#part[@]} > 2)); then problems_of_command "${part[0]}" "${part[@]:2}"; fi ;;
    esac >>"$tmp/problems"
    [[ -s $tmp/problems ]] || continue
    while IFS= read -r problem; do echo "$1:${part[1]}: $problem"; done <"$tmp/problems"
    : >"$tmp/problems"
  done < <(parts_of "$1")
}
