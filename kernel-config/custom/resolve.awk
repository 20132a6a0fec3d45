# SPDX-License-Identifier: GPL-2.0-only
# Sets options in a kernel configuration together with their dependencies, which the kernel's own tools do not turn on.
# usage: awk -v step=STEP -v version=LINUX_VERSION -f resolve.awk SYMBOLS WANTED FIRST_CONFIG CONFIG
# SYMBOLS is the output of symbols.awk. WANTED has lines of "REASON<TAB>CONFIG_NAME=VALUE"; REASON is lab, module, request or
# dependency. The steps print:
#   check-names       an error if a requested option does not exist, has a value of the wrong type, or contradicts the lab's needs
#   add-dependencies  further lines for WANTED
#   apply             CONFIG with the wanted options
#   verify            an error if CONFIG lacks a wanted option
#   list-changes      the differences between FIRST_CONFIG and CONFIG: reason, option, old value, new value

BEGIN { FS = "\t" }

# Sets name and value from a line of a configuration.
function parse(line) {
  if (match(line, /^CONFIG_[A-Za-z0-9_]+\??=/)) { name = substr(line, 8, RLENGTH - 8); value = substr(line, RLENGTH + 1) }
  else if (line ~ /^# CONFIG_[A-Za-z0-9_]+ is not set/) { name = substr(line, 10); sub(/ .*/, "", name); value = "n" }
  else return 0
  return 1
}

FILENAME == ARGV[1] {
  if ($2 != "" || !($1 in type)) type[$1] = $2
  if ($3 && !($1 in settable)) { settable[$1]; condition[$1] = $4 }
  count = split($5, list, " ")
  for (i = 1; i <= count; i++) selected_by[list[i]] = selected_by[list[i]] " " $1
  next
}
FILENAME == ARGV[2] {
  parse($2)
  is_optional = sub(/\?$/, "", name)
  if ($1 == "request" && reason[name] == "lab" && !optional[name] && wanted[name] != value && contradiction == "")
    contradiction = sprintf("CONFIG_%s=%s: the lab needs CONFIG_%s=%s", name, value, name, wanted[name])
  if (!(name in wanted)) order[++wanted_count] = name
  else if (is_optional) next
  wanted[name] = value; reason[name] = $1; optional[name] = is_optional
  next
}
FILENAME == ARGV[3] { if (parse($0)) first[name] = value; next }
parse($0) { config[name] = value; config_order[++config_count] = name }

function value_of(symbol) { return symbol in config ? config[symbol] : symbol ~ /^([nmy]|[0-9]+|"")$/ ? symbol : "n" }
function tristate(text) { return text == "y" ? 2 : text == "m" ? 1 : 0 }

# Splits an expression at the operator "&&" or "||" outside parentheses, and returns the number of parts.
function split_at(text, operator, part,    i, level, start, count) {
  start = 1
  for (i = 1; i <= length(text); i++) {
    level += (substr(text, i, 1) == "(") - (substr(text, i, 1) == ")")
    if (level == 0 && substr(text, i, 2) == operator) { part[++count] = substr(text, start, i - start); start = i + 2 }
  }
  part[++count] = substr(text, start)
  for (i = 1; i <= count; i++) gsub(/^ +| +$/, "", part[i])
  return count
}

# Returns 0, 1 or 2 for n, m or y. Tests of the compiler and of numbers count as true: they are left to the kernel's tools.
function evaluate(text,    part, count, i, result, one) {
  if (text == "") return 2
  if ((count = split_at(text, "||", part)) > 1) {
    for (i = 1; i <= count; i++) if ((one = evaluate(part[i])) > result + 0) result = one
    return result + 0
  }
  if ((count = split_at(text, "&&", part)) > 1) {
    result = 2
    for (i = 1; i <= count; i++) if ((one = evaluate(part[i])) < result) result = one
    return result
  }
  if (text ~ /^\(/) return evaluate(substr(text, 2, length(text) - 2))
  if (text ~ /^!?\$/ || text ~ /^[^!(]*[<>]/) return 2
  if (text ~ /^!/) return 2 - evaluate(substr(text, 2))
  if (split(text, part, / *!?= */) == 2) return 2 * ((value_of(part[1]) == value_of(part[2])) != (text ~ /!=/))
  return tristate(value_of(text))
}

# Turns on options until the expression has at least this level. Of several alternatives, the first that works is taken. No option
# is turned off.
function satisfy(text, level,    part, count, i) {
  if (evaluate(text) >= level) return
  if ((count = split_at(text, "||", part)) > 1) {
    for (i = 1; i <= count && evaluate(text) < level; i++) satisfy(part[i], level)
  } else if ((count = split_at(text, "&&", part)) > 1) {
    for (i = 1; i <= count; i++) satisfy(part[i], level)
  } else if (text ~ /^\(/) {
    satisfy(substr(text, 2, length(text) - 2), level)
  } else {
    if (sub(/ *= *y$/, "", text)) level = 2
    sub(/ *!= *n$/, "", text)
    if (!(text in settable) || (text in wanted && !(optional[text] && tristate(wanted[text])))) return
    config[text] = level == 1 && type[text] == "tristate" ? "m" : "y"
    print "dependency\tCONFIG_" text "=" config[text]
    satisfy(condition[text], needed_level(text, config[text]))
  }
}

function needed_level(symbol, text) { return text == "y" && type[symbol] == "tristate" ? 2 : 1 }
function is_off(text) { return text == "n" || text == "\"\"" }
function is_met(symbol) {
  return value_of(symbol) == wanted[symbol] || (is_off(wanted[symbol]) && is_off(value_of(symbol))) ||
    (optional[symbol] && wanted[symbol] == "m" && value_of(symbol) == "y")
}

function selectors(symbol, only_enabled,    list, count, i, text, shown) {
  count = split(selected_by[symbol], list, " ")
  for (i = 1; i <= count && shown < 4; i++)
    if (only_enabled ? value_of(list[i]) != "n" : list[i] in settable) { text = text " CONFIG_" list[i]; shown++ }
  return text
}

function explain(symbol,    part, count, i) {
  if (tristate(value_of(symbol)) > tristate(wanted[symbol]) && selectors(symbol, 1) != "") return "it is selected by" selectors(symbol, 1)
  if (!(symbol in settable))
    return "it cannot be set directly" (selectors(symbol, 0) == "" ? "" : "; request an option that selects it:" selectors(symbol, 0))
  count = split_at(condition[symbol], "&&", part)
  for (i = 1; i <= count; i++) if (evaluate(part[i]) < needed_level(symbol, wanted[symbol])) return "it depends on " part[i]
  return "the kernel's configuration makes it " value_of(symbol) "; see its conditions and its range in the Kconfig file"
}

function name_error(symbol,    patterns) {
  patterns["bool"] = "^[yn]$"; patterns["tristate"] = "^[ymn]$"; patterns["int"] = "^-?[0-9]+$"
  patterns["hex"] = "^0x[0-9a-fA-F]+$"; patterns["string"] = "^\""
  if (!(symbol in type)) return sprintf("Linux %s has no option CONFIG_%s on x86", version, symbol)
  if (wanted[symbol] !~ patterns[type[symbol]]) return sprintf("CONFIG_%s=%s: the option has the type %s", symbol, wanted[symbol], type[symbol])
}

# A security module that is built is active only if CONFIG_LSM lists it, and before any other exclusive one.
function activate_security_module(symbol,    others) {
  others = "LSM" in config ? substr(config["LSM"], 2, length(config["LSM"]) - 2) : "landlock,lockdown,yama,loadpin,safesetid,bpf"
  config["LSM"] = "\"" tolower(substr(symbol, length("SECURITY_") + 1)) "," others "\""
  print "dependency\tCONFIG_LSM=" config["LSM"]
}

function print_option(symbol, text) { print text == "n" ? "# CONFIG_" symbol " is not set" : "CONFIG_" symbol "=" text }

function print_change(symbol,    old, why) {
  old = symbol in first ? first[symbol] : "n"
  if (old == value_of(symbol) || (is_off(old) && is_off(value_of(symbol)))) return
  if (symbol in wanted) why = reason[symbol] == "lab" ? "needed by the lab" : reason[symbol] == "dependency" ? "dependency" : "requested"
  else if (tristate(old) && !tristate(value_of(symbol)) && (symbol in settable || !(symbol in type)))
    why = "unavailable with this source, compiler or the other changes"
  else why = "default or selected"
  print why "\tCONFIG_" symbol "\t" (symbol in first ? old : "unset") "\t" value_of(symbol)
}

END {
  if (step == "check-names" && contradiction != "") { print contradiction; exit }
  if (step == "list-changes") {
    for (symbol in config) print_change(symbol)
    for (symbol in first) if (!(symbol in config)) print_change(symbol)
    exit
  }
  # Assume that all wanted options take effect, so that no alternative to one of them is turned on.
  if (step == "add-dependencies")
    for (symbol in wanted) if (symbol in type && !is_met(symbol)) { unmet[symbol]; config[symbol] = wanted[symbol] }
  if (step == "apply")
    for (i = 1; i <= config_count; i++)
      if (!((symbol = config_order[i]) in wanted) || is_met(symbol)) print_option(symbol, config[symbol])
  # olddefconfig has dropped the options whose dependencies were off. If those are turned on now, the default must not replace the
  # user's value.
  if (step == "apply")
    for (symbol in first) if (!(symbol in config) && !(symbol in wanted)) print_option(symbol, first[symbol])
  for (i = 1; i <= wanted_count; i++) {
    symbol = order[i]
    if (step == "check-names" && reason[symbol] == "request" && (error = name_error(symbol)) != "") { print error; exit }
    if (step == "add-dependencies" && symbol ~ /^SECURITY_(APPARMOR|SELINUX|SMACK|TOMOYO)$/ && wanted[symbol] == "y" && !("LSM" in wanted))
      activate_security_module(symbol)
    # Some of the lab's options exist only in other versions of Linux.
    if (!(symbol in type) || (is_met(symbol) && !(symbol in unmet))) continue
    if (step == "apply") print_option(symbol, wanted[symbol])
    if (step == "add-dependencies" && !is_off(wanted[symbol]) && (!optional[symbol] || tristate(wanted[symbol])))
      satisfy(condition[symbol], needed_level(symbol, wanted[symbol]))
    if (step == "verify" && reason[symbol] != "dependency" && !(optional[symbol] && reason[symbol] == "lab")) {
      printf "CONFIG_%s=%s%s has no effect in Linux %s: %s\n", symbol, wanted[symbol], reason[symbol] == "lab" ? ", which the lab needs," : "", version, explain(symbol)
      exit
    }
  }
}
