// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/program.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <bit>

#include "base/error.h"
#include "base/text/strings.h"
#include "stack/file_systems.h"

namespace o2lab {

namespace {

/// The detail of a finding may begin with its call, such as "node1 read a offset=0 length=1:".
std::vector<std::string> words_of_call(const FuzzFinding& finding) {
  return split_words(finding.detail.substr(0, finding.detail.find(':')));
}

int64_t parse_power_of_two(const std::string& name, const std::string& text, uint64_t min, uint64_t max) {
  const uint64_t value = parse_number<uint64_t>(text).value_or(0);
  if (!std::has_single_bit(value) || value < min || value > max)
    fail(ErrorKind::input, "{}={}: use a power of two from {} to {}", name, text, min, max);
  return static_cast<int64_t>(value);
}

FuzzVolume parse_volume(const std::string& line) {
  const std::vector<std::string> words = split_words(line);
  if (words.size() < 2 || words[0] != "volume")
    fail(ErrorKind::input, "a program must start with a line such as \"volume ocfs2 nodes=1\"");
  FuzzVolume out{.file_system = file_system_named(words[1]).name};
  for (auto word = words.begin() + 2; word != words.end(); ++word) {
    const std::string name = word->substr(0, word->find('='));
    const std::string value = word->substr(std::min(word->size(), name.size() + 1));
    if (name == "nodes")
      out.nodes = parse_number<int>(value).value_or(0);
    else if (name == "block")
      out.block = parse_power_of_two(name, value, 512, 4096);
    else if (name == "cluster")
      out.cluster = parse_power_of_two(name, value, 4096, 1 << 20);
    else if (name == "features")
      out.features = split_at(value, ',');
    else if (name == "options")
      out.options = split_at(value, ',');
    else
      fail(ErrorKind::input, "\"{}\": a volume has nodes, block, cluster, features and options", name);
  }
  if (out.nodes < 1 || out.nodes > kMaxFuzzNodes)
    fail(ErrorKind::input, "nodes must be 1 to {}", kMaxFuzzNodes);
  if (out.nodes > 1 && out.has("local"))
    fail(ErrorKind::input, "only one node may mount a volume with the feature local: set nodes=1");
  return out;
}

}  // namespace

bool FuzzVolume::has(const std::string& word) const {
  return std::ranges::count(features, word) + std::ranges::count(options, word) > 0;
}

std::set<std::string> FuzzVolume::properties() const {
  std::set<std::string> out(features.begin(), features.end());
  out.insert(options.begin(), options.end());
  if (block < kPageBytes) out.insert("small-blocks");
  if (cluster > kPageBytes) out.insert("large-clusters");
  if (nodes > 1) out.insert("several-nodes");
  return out;
}

bool FuzzProgram::contains(Op kind) const {
  return std::ranges::count(operations, kind, &FuzzOperation::kind) > 0;
}

bool FuzzProgram::is_failover() const {
  return std::ranges::any_of(operations, &FuzzOperation::needs_failover_program);
}

int FuzzFinding::directory() const {
  for (const std::string& word : words_of_call(*this))
    if (word.starts_with("in=")) return parse_number<int>(word.substr(3)).value_or(0);
  return 0;
}

std::optional<int> FuzzFinding::file() const {
  const std::vector<std::string> call = words_of_call(*this);
  for (int number = 0; number < kFuzzFiles && call.size() > 2; ++number)
    if (call[2] == kFuzzFileNames.at(static_cast<size_t>(number))) return number;
  return std::nullopt;
}

std::string program_error(const FuzzProgram& program) {
  if (!program.is_failover()) return "";
  std::set<int> victims;
  for (const FuzzOperation& one : program.operations) {
    const Op kind = one.kind;
    if (kind == Op::kill) victims.insert(one.node);
    if (kind != Op::kill || !one.concurrent || &one == &program.operations.back()) {
      const int64_t deaths = std::ssize(std::exchange(victims, {})), nodes = program.volume.nodes;
      // GFS2 runs only on fs/dlm, which recovers nothing without quorum.
      if (!program.volume.is_ocfs2() && deaths > 1 && deaths < nodes && 2 * deaths >= nodes)
        return "the survivors would lose their quorum: kill fewer nodes at once, or all";
    }
    if (one.has(op_trait::kWholeLab) || kind == Op::remount || kind == Op::aio_write ||
        kind == Op::held_write || kind == Op::save_handle || kind == Op::open_handle ||
        kind == Op::preallocate || (kind >= Op::fill && kind <= Op::fail_reads) ||
        (kind == Op::truncate && one.offset > kFuzzMapBytes))
      return fmt::format("a program with in, wait, commit or return cannot have \"{}\"", text_of(one));
  }
  return "";
}

std::string symptom_family(const std::string& symptom) {
  for (const std::string& data : split_at(trimmed(kWrongContentsFamily, "()"), '|'))
    if (symptom.starts_with(data)) return kWrongContentsFamily + symptom.substr(data.size());
  // Any other symptom is a regular expression for itself, because it has only letters, digits, _ and -.
  if (symptom.starts_with("kernel-")) return symptom;
  if (symptom.starts_with("fsck-")) return "fsck-.*";
  if (symptom.ends_with("-hangs")) return ".*-hangs";
  if (is_wrong_time_symptom(symptom)) return "(stale|wrong)-[mc]time";
  const size_t error = symptom.find("-fails-");
  return error == std::string::npos ? symptom : ".*" + symptom.substr(error);
}

std::string text_of(const FuzzVolume& volume) {
  std::string out =
      fmt::format("volume {} nodes={} block={}", volume.file_system, volume.nodes, volume.block);
  if (volume.is_ocfs2()) out += fmt::format(" cluster={}", volume.cluster);
  if (!volume.features.empty()) out += fmt::format(" features={}", fmt::join(volume.features, ","));
  if (!volume.options.empty()) out += fmt::format(" options={}", fmt::join(volume.options, ","));
  return out;
}

std::string text_of(const FuzzProgram& program) {
  std::string out = text_of(program.volume) + "\n";
  for (const FuzzOperation& operation : program.operations) out += text_of(operation) + "\n";
  return out;
}

FuzzProgram parse_fuzz_program(std::string_view text) {
  std::optional<FuzzProgram> out;
  int number = 0;
  for (const std::string& whole_line : split_lines(text)) {
    ++number;
    const std::string line = trimmed(whole_line.substr(0, whole_line.find('#')));
    if (line.empty()) continue;
    try {
      if (!out) {
        out = FuzzProgram{parse_volume(line)};
        continue;
      }
      const FuzzOperation& operation = out->operations.emplace_back(parse_fuzz_operation(line));
      if (operation.node > out->volume.nodes)
        fail(ErrorKind::input, "node{0} does not mount the volume: set nodes={0}", operation.node);
      if (operation.kind == Op::power_cut && operation.argument > 0 && !out->volume.has_barriers())
        fail(ErrorKind::input, "without write barriers any write may be lost: add options=barrier=1");
    } catch (const Error& error) {
      fail(ErrorKind::input, "line {} of the program: {}", number, error.what());
    }
  }
  if (!out) fail(ErrorKind::input, "the program is empty");
  if (const std::string error = program_error(*out); !error.empty()) fail(ErrorKind::input, "{}", error);
  return *out;
}

std::vector<std::vector<FuzzOperation>> split_into_parts(const std::vector<FuzzOperation>& operations) {
  std::vector<std::vector<FuzzOperation>> out(1);
  for (const FuzzOperation& operation : operations) {
    if (operation.kind == Op::next_program)
      out.emplace_back();
    else
      out.back().push_back(operation);
  }
  return out;
}

void append_part(std::vector<FuzzOperation>& operations, const std::vector<FuzzOperation>& part) {
  if (!operations.empty()) operations.push_back({.kind = Op::next_program});
  operations.insert(operations.end(), part.begin(), part.end());
}

}  // namespace o2lab
