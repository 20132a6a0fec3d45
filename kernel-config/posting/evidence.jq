# SPDX-License-Identifier: GPL-2.0-only
# Writes test results as sentences for readers who do not know the lab. A result has the fields linux, without (runs, shown, and
# other for the runs that failed in another way) and with (runs, failed). unpatched means that the runs without the fix had no patch.

def listed: if length > 1 then "\(.[:-1] | join(", ")) and \(.[-1])" else .[0] end;

def of_runs($count): "\($count) of \(.runs) run\(if .runs == 1 then "" else "s" end)";

def outcome:
  (.with | "the test passed in \(of_runs(.runs - .failed)) with the fix") as $with
  | if .without.runs == 0 then "\($with), and has no result without it"
    else "the bug reproduced in \(.without | of_runs(.shown)) \(if .unpatched then "of the unpatched kernel" else "without the fix" end)"
      + (.without.other | if . == 0 then "" else " (\(.) failed in another way)" end) + ", and \($with)"
    end;

# Versions with the same outcome share a sentence.
def sentences: select(length > 0) | group_by(outcome) | sort_by(-.[0].without.shown)
  | map("On \(if length > 1 then "each of " else "" end)Linux \(map(.linux) | listed), \(.[0] | outcome).") | join(" ");

# Parses a cell of check-fixes/report.jq with its version, such as "6.12 1/1* > 0/1".
def recorded_result:
  capture("^(?<linux>[^ ]+) ([?]|(?<shown>[0-9]+)/(?<before>[0-9]+))(?<marks>[!*]* )> (?<failed>[0-9]+)/(?<after>[0-9]+)$")
  | {linux, unpatched: (.marks | contains("*") | not), with: {runs: (.after | tonumber), failed: (.failed | tonumber)},
     without: {runs: (.before // 0 | tonumber), shown: (.shown // 0 | tonumber), other: (if .marks | contains("!") then "some" else 0 end)}};
