// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/journal.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>

#include "base/error.h"
#include "base/input_limits.h"
#include "base/text/parse_json.h"
#include "base/text/valid_text.h"
#include "report/events/run_events.h"
#include "report/merge/clock_offset.h"

namespace o2lab {

using nlohmann::json;

void to_json(json& out, const OriginalCommandLine& command_line) {
  out = {{"args", command_line.args}, {"dir", command_line.working_dir}, {"command", command_line.command}};
}

void from_json(const json& in, OriginalCommandLine& command_line) {
  command_line = {in.at("args"), in.at("dir"), in.at("command")};
}

namespace {

json json_of(const RunRequest& request) {
  json out{{"args", request.args},
           {"dir", request.working_dir},
           {"shard", {request.shard.index, request.shard.total}},
           {"cases", request.cases},
           {"kernels", request.kernel_hashes},
           {"image", request.image_hash},
           {"plan", request.nightly_plan_id},
           {"leg", request.plan_leg_name}};
  if (request.original_command) out["typed"] = *request.original_command;
  if (request.gtest_selection)
    out["gtest"] = {{"filter", request.gtest_selection->filter}, {"repeat", request.gtest_selection->repeat}};
  return out;
}

RunRequest request_from_json(const json& in) {
  std::optional<GtestSelection> gtest;
  if (const auto at = in.find("gtest"); at != in.end()) gtest = {at->at("filter"), at->at("repeat")};
  return {in.at("args"),
          in.at("dir"),
          {in.at("shard").at(0), in.at("shard").at(1)},
          in.at("cases"),
          in.at("kernels"),
          in.at("image"),
          in.at("plan"),
          in.at("leg"),
          in.contains("typed") ? std::optional<OriginalCommandLine>(in.at("typed")) : std::nullopt,
          gtest};
}

std::ifstream open_journal(const fs::path& file) {
  std::ifstream in(file);
  if (!in)
    fail(
        ErrorKind::input,
        "{}: not found: a run can be resumed only if it got far enough to write this journal file: start a new run",
        file.native());
  return in;
}

[[noreturn]] void fail_invalid_journal(const fs::path& file, const std::exception& cause) {
  fail(ErrorKind::input, "{}: not a valid progress.jsonl: {}", file.native(), cause.what());
}

/// Truncates the journal file after its last newline, so that the next record is not appended to a partly
/// written line.
void drop_partial_line(const fs::path& file) {
  const std::string text = read_file(file);
  const size_t complete_size = text.rfind('\n') == std::string::npos ? 0 : text.rfind('\n') + 1;
  if (complete_size == text.size()) return;
  std::error_code error;
  fs::resize_file(file, complete_size, error);
  if (error) fail(ErrorKind::infra, "{}: {}", file.native(), error.message());
}

}  // namespace

Journal::Journal(const fs::path& run_dir, const RunRequest& request, const RunResult& run)
    : run_dir_(run_dir), request_(request), run_(run) {
  run_.cases.clear();
  append({{"asked", json_of(request)}, {"run", run_}});
  begin_session(0);
}

Journal Journal::read(const fs::path& run_dir) {
  Journal out;
  out.run_dir_ = run_dir;
  const fs::path file = run_dir / kFileName;
  std::ifstream in = open_journal(file);
  ReadState state;
  bool first = true;
  try {
    for (std::string text; read_stored_line(in, file, text); first = false) {
      const json line = in.eof() ? try_parse_json(text) : parse_json(text);
      if (!line.is_object()) break;  // incomplete last line
      if (first) {
        out.request_ = request_from_json(line.at("asked"));
        out.run_ = line.at("run");
      } else {
        out.read_line(line, state);
      }
    }
  } catch (const std::exception& cause) {
    fail_invalid_journal(file, cause);
  }
  if (out.sessions_.empty())
    fail(ErrorKind::input,
         "{}: the journal has no record that the run started, so the run cannot be resumed: start a new run",
         file.native());
  std::vector<CaseResult> all = std::exchange(out.run_.cases, {});
  for (size_t i = 0; i < all.size(); ++i)
    if (!state.replaced.contains(i)) out.run_.cases.push_back(std::move(all[i]));
  return out;
}

RunRequest Journal::read_request(const fs::path& run_dir) {
  std::ifstream in = open_journal(run_dir / kFileName);
  std::string text;
  read_stored_line(in, run_dir / kFileName, text);
  try {
    return request_from_json(parse_json(text).at("asked"));
  } catch (const json::exception& cause) {
    fail_invalid_journal(run_dir / kFileName, cause);
  }
}

bool Journal::is_unfinished(const fs::path& run_dir) {
  constexpr std::streamoff kTailBytes = 256;  // longer than the line that end() writes
  std::ifstream in(run_dir / kFileName, std::ios::ate);
  if (!in) return false;
  in.seekg(std::max<std::streamoff>(in.tellg() - kTailBytes, 0));
  std::string last;
  for (std::string text; read_stored_line(in, run_dir / kFileName, text);) last = text;
  return !try_parse_json(last).contains("ended");
}

void Journal::read_line(const json& line, ReadState& state) {
  run_finished_ = line.contains("ended");
  if (run_finished_) {
    // The resumed run finished without repeating the trials that had no verdict before the resume, which can
    // happen with --until-confident. Drop the results of those trials.
    for (const auto& [full_name, indices] : std::exchange(state.earlier, {}))
      state.replaced.insert(indices.begin(), indices.end());
  } else if (const auto at = line.find("sitting"); at != line.end()) {
    sessions_.push_back({at->at("first_lab"), at->at("wall_offset_ns")});
    for (const auto& [full_name, indices] : std::exchange(state.current, {}))
      std::ranges::copy(indices, std::back_inserter(state.earlier[full_name]));
  } else if (const auto found = line.find("case"); found != line.end()) {
    if (sessions_.empty()) throw std::invalid_argument("a result comes before the start of the run");
    read_result(found->get<CaseResult>(), state);
  }
}

void Journal::read_result(CaseResult result, ReadState& state) {
  const Duration clock = clock_difference(sessions_.back().wall_offset, run_.wall_offset);
  shift_timestamps(result, clock);
  set_file_clock_offset(run_, result.folder(), clock);
  const std::string full_name = result.full_name();
  // A failure is recorded before its faults are shrunk, and again afterwards.
  const auto is_early_verdict = [&](const CaseResult& one) {
    return one.verdict == Verdict::fail && one.started == result.started && !one.dir.empty() &&
           one.dir == result.dir && one.full_name() == full_name;
  };
  const auto early =
      result.verdict == Verdict::fail ? std::ranges::find_if(run_.cases, is_early_verdict) : run_.cases.end();
  if (early != run_.cases.end()) {
    *early = std::move(result);
    return;
  }
  discarded_attempts_by_case_[full_name] += result.attempts - 1;
  // A result replaces a result without a verdict from before the resume if both belong to the same repetition
  // of the case. The seed identifies the repetition. A seed of 0 matches any repetition: skipped cases have
  // no seed, and older o2lab versions recorded none when a worker died.
  std::vector<size_t>& earlier = state.earlier[full_name];
  auto same = std::ranges::find_if(earlier, [&](size_t i) { return run_.cases[i].seed == result.seed; });
  if (same == earlier.end())
    same =
        std::ranges::find_if(earlier, [&](size_t i) { return run_.cases[i].seed == 0 || result.seed == 0; });
  if (same != earlier.end()) {
    state.replaced.insert(*same);
    earlier.erase(same);
  }
  if (!result.has_verdict()) state.current[full_name].push_back(run_.cases.size());
  run_.cases.push_back(std::move(result));
}

void Journal::begin_session(int first_lab) {
  file_lock_ = UniqueFd(::open((run_dir_ / kFileName).c_str(), O_RDWR | O_CLOEXEC));
  if (!file_lock_) fail_errno(fmt::format("open {}", (run_dir_ / kFileName).native()));
  if (::flock(file_lock_.get(), LOCK_EX | LOCK_NB) != 0)
    fail(ErrorKind::environment,
         "{}: another o2lab process is still executing this run: wait for that process to finish, or stop it",
         run_dir_.native());
  drop_partial_line(run_dir_ / kFileName);
  sessions_.push_back({first_lab, wall_offset_ns()});
  append({{"sitting",
           {{"first_lab", first_lab},
            {"wall_offset_ns", sessions_.back().wall_offset},
            {"began", wall_time(Clock::now())}}}});
}

void Journal::add(const CaseResult& result) {
  if (!run_dir_.empty()) append({{"case", result}});
}

void Journal::mark_run_finished() {
  if (!run_dir_.empty()) append({{"ended", wall_time(Clock::now())}});
}

void Journal::append(const json& line) {
  const fs::path file = run_dir_ / kFileName;
  const std::string text = json_text(line) + "\n";
  const UniqueFd fd(::open(file.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0644));
  if (!fd) fail_errno(fmt::format("write {}", file.native()));
  const off_t before = ::lseek(fd.get(), 0, SEEK_END);
  const ssize_t written = ::write(fd.get(), text.data(), text.size());
  if (written == static_cast<ssize_t>(text.size()) && ::fdatasync(fd.get()) == 0) return;
  const bool is_short_write = written >= 0 && written < static_cast<ssize_t>(text.size());
  const int error = is_short_write ? ENOSPC : errno;
  // The write failed. Remove the partly written line from the journal, so that the next record starts on a
  // line of its own.
  if (before >= 0 && ::ftruncate(fd.get(), before) != 0) drop_partial_line(file);
  errno = error;
  fail_errno(fmt::format("write {}", file.native()));
}

int Journal::next_lab_number() const {
  int highest = 0;
  for (const Session& one : sessions_) highest = std::max(highest, one.first_lab);
  for (const CaseResult& one : run_.cases) highest = std::max(highest, one.lab);
  for (const auto& [lab, file] : lab_event_files(run_dir_)) highest = std::max(highest, lab);
  return highest + 1;
}

Duration Journal::clock_offset_of_lab(int lab) const {
  int64_t offset = run_.wall_offset;
  for (const Session& one : sessions_)
    if (one.first_lab <= lab) offset = one.wall_offset;
  return clock_difference(offset, run_.wall_offset);
}

int Journal::count_crashed_attempts(const std::string& full_name) const {
  const fs::path first = run_dir_ / case_dir_name(full_name);
  int out = 0;
  fs::path dir = first;
  for (int repeat = 2; fs::exists(dir); dir = fmt::format("{}.{}", first.native(), repeat++))
    if (!fs::exists(dir / "verdict.json")) ++out;
  // Attempts that were retried after an infrastructure error also leave a directory without verdict.json.
  // Subtract them, because no crash ended them.
  if (const auto known = discarded_attempts_by_case_.find(full_name);
      known != discarded_attempts_by_case_.end())
    out -= known->second;
  return std::max(out, 0);
}

}  // namespace o2lab
