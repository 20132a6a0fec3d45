// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of the model that concern all calls, whole nodes and crashes.
#include "fuzz/model.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <numeric>

namespace o2lab {

namespace {

/// With less free space, ENOSPC is plausible: allocators and the local windows of the nodes take large
/// pieces.
constexpr int64_t kPlentyOfSpacePercent = 40;

std::string errno_name(int error) {
  const char* name = ::strerrorname_np(error);
  return name != nullptr ? name : fmt::format("errno{}", error);
}

bool may_have_run_out_of_space(std::span<const FuzzCall> calls, std::span<const FuzzCallResult> results) {
  const bool fills =
      std::ranges::any_of(calls, [](const FuzzCall& call) { return call.operation.kind == Op::fill; });
  return fills || results.size() < calls.size() || results.back().values.empty() ||
         results.back().values[0] < kPlentyOfSpacePercent;
}

/// A known bug may excuse the time that one kind of call has set, which must not hide the others.
std::string identity_of(const FuzzFinding& one) {
  const size_t setters = one.is_wrong_time() ? one.detail.rfind("(set by ") : std::string::npos;
  return symptom_family(one.symptom) + (setters == std::string::npos ? "" : one.detail.substr(setters));
}

void add_if_new(std::vector<FuzzFinding>& findings, const FuzzFinding& finding) {
  if (std::ranges::count(findings, identity_of(finding), identity_of) == 0) findings.push_back(finding);
}

constexpr int64_t kAllNodes = -1;

}  // namespace

FuzzFinding failed_call_finding(const FuzzOperation& call, int error) {
  return {fmt::format("{}-fails-{}", info_of(call.kind).name, errno_name(error)),
          fmt::format("{}: {}", text_of(call), std::strerror(error))};
}

std::vector<FuzzFinding> judge_trace(std::span<const FuzzCall> calls, std::span<const FuzzCallResult> results,
                                     const FuzzVolume& volume, bool is_stand_in) {
  const bool may_be_full = may_have_run_out_of_space(calls, results);
  std::map<int, FuzzModel> models;  // by directory
  std::vector<FuzzFinding> findings;
  std::vector<size_t> order(results.size());
  std::iota(order.begin(), order.end(), 0);
  // Of concurrent calls that compete for a name, the one that succeeded came first.
  for (auto first = order.begin(); first != order.end();) {
    const int group = calls[*first].group;
    const auto last = std::find_if(first, order.end(), [&](size_t i) { return calls[i].group != group; });
    if (group != 0) std::stable_partition(first, last, [&](size_t i) { return results[i].error == 0; });
    first = last;
  }
  for (const size_t i : order) {
    // From then on any call may fail or take partial effect. Only the kernel's survival is checked.
    if (calls[i].operation.kind == Op::fail_reads) break;
    if (calls[i].stage == FuzzCall::Stage::start) continue;
    const auto apply_to = [&](FuzzModel& model) {
      const size_t earlier = model.findings().size();
      model.apply(calls[i], results[i]);
      // A known bug in one directory must not hide a similar finding in another. Wrong times name their
      // cause.
      for (const FuzzFinding& finding : std::span(model.findings()).subspan(earlier)) {
        if (finding.is_wrong_time())
          add_if_new(findings, finding);
        else if (std::ranges::count(findings, finding) == 0)
          findings.push_back(finding);
      }
    };
    FuzzModel& own =
        models.try_emplace(calls[i].operation.directory, volume, may_be_full, is_stand_in).first->second;
    if (calls[i].operation.is_for_whole_volume())
      for (auto& [directory, model] : models) apply_to(model);
    else
      apply_to(own);
    // Without its directory or its volume, every later call fails too.
    const Op kind = calls[i].operation.kind;
    const int error = results[i].error;
    if (error == EROFS || (error != 0 && (kind == Op::begin || kind == Op::mount || kind == Op::umount)))
      break;
  }
  return findings;
}

FuzzModel::FuzzModel(const FuzzVolume& volume, bool may_be_full, bool is_stand_in)
    : volume_(volume),
      has_ocfs2_guarantees_(volume.is_ocfs2() && !is_stand_in),
      unordered_unit_(volume.has("data=writeback") ? volume.cluster : 0),
      direct_writes_set_times_(volume.is_ocfs2()),
      must_support_fallocate_(volume.is_ocfs2() && !volume.has("nounwritten") && !volume.has("nosparse")),
      may_be_full_(may_be_full) {
  name_history_.fill({NameVersion{}});
}

void FuzzModel::apply(const FuzzCall& call, const FuzzCallResult& result) {
  call_ = call.operation;
  result_ = &result;
  is_concurrent_ = call.group != 0;
  has_waited_ = call.stage == FuzzCall::Stage::join;
  const Op kind = call_.kind;
  if (kind == Op::aio_wait || kind == Op::uring_write || kind == Op::uring_read) has_used_async_io_ = true;
  if (call_.has(op_trait::kUsesDescriptor)) {
    const InodePtr inode = node().descriptors.at(call_.file).inode;
    const InodePtr source =
        call_.has(op_trait::kHasSource) ? node().descriptors.at(call_.source).inode : inode;
    // If open() has failed, that call was judged.
    if (inode && source) apply_open_file_call(*inode, *source);
  } else if (kind == Op::check && names_to_recover_.erase(call_.file) > 0) {
    check_after_crash();
  } else if (kind == Op::stat || kind == Op::check || kind == Op::open_handle) {
    apply_inspection();
  } else if (kind == Op::list_files) {
    check_listed_files();
  } else if (call_.has(op_trait::kNamesFile)) {
    apply_named_file_call();
  } else if ((kind >= Op::symlink && kind <= Op::list) || kind == Op::check_dirs) {
    if (tree_is_known_) apply_directory_call();
  } else {
    apply_volume_call();
  }
}

void FuzzModel::report(const FuzzFinding& finding) {
  add_if_new(findings_, finding);
}

void FuzzModel::report(const std::optional<FuzzFinding>& finding, ModelInode& inode) {
  if (!finding) return;
  report({finding->symptom, fmt::format("{}: {}", text_of(call_), finding->detail)});
  // Later calls would only show consequences.
  if (symptom_family(finding->symptom) == kWrongContentsFamily) inode.data_is_known = false;
  inode.times_are_known = false;
}

bool FuzzModel::succeeded(int required, std::initializer_list<int> allowed) {
  const int error = result_->error;
  if (error == 0 && required != 0) {
    report({fmt::format("{}-succeeds", info_of(call_.kind).name),
            fmt::format("{}: succeeded, expected {}", text_of(call_),
                        required == kAnyError ? "an error" : errno_name(required))});
  } else if (error != 0 && error != required && required != kAnyError && !(error == ENOSPC && may_be_full_) &&
             std::ranges::count(allowed, error) == 0) {
    FuzzFinding finding = failed_call_finding(call_, error);
    if (const InodePtr& inode = node().descriptors.at(call_.file).inode;
        inode && call_.has(op_trait::kUsesDescriptor))
      finding.detail += fmt::format(" (file size {})", inode->size());
    if (error == EIO && has_written_directly_past_eof_)
      finding.detail += ", after a direct write past EOF";
    else if (error == EIO && has_written_past_eof_beside_aio_)
      finding.detail += ", after a write past EOF beside an asynchronous write";
    report(finding);
  }
  return error == 0;
}

void FuzzModel::touch(ModelInode& inode, TimeChange mtime, TimeChange ctime) const {
  // The clocks of two nodes differ, and either may have been the last to set the time.
  inode.touch(mtime, ctime, is_concurrent_ ? 0 : result_->started_ns, info_of(call_.kind).name);
}

FuzzModel::InodePtr FuzzModel::new_inode() {
  InodePtr inode = inodes_.emplace_back(std::make_shared<ModelInode>());
  ModelPermissions permissions{.uid = owner_.first, .gid = owner_.second};
  if (default_acl_ != 0 && !std::string_view(kFuzzFileNames.at(call_.file)).starts_with("s/")) {
    permissions.mode = 0640;
    permissions.acl = default_acl_;
  }
  inode->set_permissions(call_.node, permissions);
  return inode;
}

void FuzzModel::apply_volume_call() {
  switch (call_.kind) {
    case Op::power_cut:
      return crash(kAllNodes);
    case Op::kill:
      if (call_.argument == fuzz_return::kAfterRecovery) return crash(int64_t{1} << call_.node);
      // Op::lose_changes follows in each directory in which the node may have had unsynced changes.
      node() = {};
      return;
    case Op::lose_changes:
      return crash(call_.offset);
    case Op::begin:
      if (succeeded(0) && call_.argument != 0) owner_ = {result_->values.at(0), result_->values.at(1)};
      return;
    case Op::default_acl:
      if (succeeded(0, {call_.argument == 0 ? ENODATA : 0}) || result_->error == ENODATA)
        default_acl_ = call_.argument;
      return;
    case Op::aio_wait: {
      const bool written = succeeded(0, {has_immutable_files_ ? EPERM : 0});
      for (const InodePtr& inode : std::exchange(node().aio_targets, {})) {
        inode->data_is_known = inode->data_is_known && written;
        inode->mtime.exact = inode->ctime.exact = std::nullopt;
      }
      return;
    }
    case Op::umount:
      node().descriptors = {};
      node().listing.reset();
      [[fallthrough]];
    case Op::commit:
    case Op::syncfs:
    case Op::drop_caches:
      if (succeeded(0)) sync_node(call_.node);
      return;
    case Op::fill:
      succeeded(0, {EOPNOTSUPP});
      return;
    default:
      succeeded(0);
  }
}

void FuzzModel::apply_inspection() {
  const bool by_handle = call_.kind == Op::open_handle;
  const bool by_name = !by_handle && call_.argument == 0;
  const InodePtr inode = by_name     ? names_.at(call_.file)
                         : by_handle ? node().saved_handles.at(call_.file)
                                     : node().descriptors.at(call_.file).inode;
  if (!inode) {
    if (by_name) succeeded(ENOENT);
    return;
  }
  if (by_handle && inode->links == 0) {
    // The handle of a deleted file must not open the file that reuses its inode.
    if (must_be_freed(*inode) || (succeeded(0, {ESTALE, ENOENT}) && ObservedFile(result_->values).links != 0))
      succeeded(ESTALE);
    return;
  }
  if (inode->links == 0) inode->nodes_aware_of_deletion.insert(call_.node);
  if (!succeeded(0)) return;
  const ObservedFile seen(result_->values);
  report(inode->file_mismatch(seen, call_.offset), *inode);
  for (const FuzzFinding& finding : inode->time_mismatches(seen)) report(finding, *inode);
}

void FuzzModel::sync_node(int number) {
  for (const InodePtr& inode : inodes_) inode->sync(number, false);
  tree_writers_.erase(number);
  name_writers_.erase(number);
  for (size_t file = 0; file < names_.size() && name_writers_.empty(); ++file)
    name_history_[file] = {NameVersion{names_[file]}};
}

void FuzzModel::crash(int64_t victims) {
  const auto survives = [&](int number) { return (victims >> number & 1) == 0; };
  // What the survivors have written is still in their caches.
  for (int number = 1; number <= kMaxFuzzNodes; ++number)
    if (survives(number)) sync_node(number);
  tree_is_known_ = tree_is_known_ && tree_writers_.empty();
  for (size_t number = 0; number < nodes_.size(); ++number) {
    NodeState& state = nodes_[number];
    state = {.descriptors = {},
             .saved_handles = {},
             .listing = survives(static_cast<int>(number)) ? state.listing : std::nullopt,
             .aio_targets = {}};
  }
  crash_has_survivors_ = victims != kAllNodes;
  names_ = {};
  recovered_inodes_.clear();
  for (int file = 0; file < kFuzzFiles; ++file) names_to_recover_.insert(file);
}

std::vector<FuzzModel::InodePtr> FuzzModel::files_that_can_be(const ObservedFile& seen,
                                                              const std::vector<NameVersion>& candidates) {
  std::vector<InodePtr> all, with_this_number;
  for (const NameVersion& candidate : candidates) {
    if (!candidate.inode) continue;
    all.push_back(candidate.inode);
    if (candidate.inode->may_have_number(seen.inode)) with_this_number.push_back(candidate.inode);
  }
  return with_this_number.empty() ? all : with_this_number;
}

void FuzzModel::check_after_crash() {
  const std::vector<NameVersion>& candidates = name_history_.at(call_.file);
  std::optional<FuzzFinding> finding;
  if (!succeeded(0, {ENOENT})) {
    if (std::ranges::count(candidates, nullptr, &NameVersion::inode) == 0)
      finding = {"lost-file", "the synced file is gone"};
  } else {
    const ObservedFile seen(result_->values);
    const std::vector<InodePtr> files = files_that_can_be(seen, candidates);
    finding = {"unexpected-file", "the file exists although its removal was synced"};
    for (const InodePtr& file : files)
      if (finding) finding = file->crash_mismatch(seen, unordered_unit_);
    InodePtr& inode = recovered_inodes_[seen.inode];
    if (!inode) inode = inodes_.emplace_back(std::make_shared<ModelInode>(seen));
    // A survivor may still cache a time that never reached the disk. If no file has these contents, each of
    // them may be the recovered one.
    for (const InodePtr& file : files)
      if (crash_has_survivors_ && (finding || !file->crash_mismatch(seen, unordered_unit_)))
        inode->inherit_time_setters(*file);
    names_.at(call_.file) = inode;
  }
  if (finding) report({finding->symptom + "-after-crash", text_of(call_) + ": " + finding->detail});
}

}  // namespace o2lab
