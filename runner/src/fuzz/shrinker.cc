// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/shrinker.h"

#include <algorithm>

namespace o2lab {

namespace {

using namespace op_trait;

class ProgramShrinker {
 public:
  ProgramShrinker(FuzzProgram program, const std::function<bool(const FuzzProgram&)>& fails)
      : best_(std::move(program)), fails_(fails) {}

  /// Each candidate costs a run on nodes, so the steps that remove most come first.
  FuzzProgram shrink(const FuzzFinding& finding) {
    remove_parts();
    if (!keep_only_object_of(finding)) remove_directories();
    remove_where([](const FuzzOperation& one) { return one.kind == Op::kill; });
    use_one_node();
    remove_where([](const FuzzOperation& one) {
      return one.has(kReads) || (one.kind >= Op::stat && one.kind <= Op::remount);
    });
    for (int file = kFuzzFiles - 1; file >= 0; --file)
      remove_where([&](const FuzzOperation& one) { return one.has(kNamesFile) && one.file == file; });
    remove_operations(best_.operations.size() / 2);
    attempt([](FuzzProgram& program) {
      for (FuzzOperation& one : program.operations) one.pieces = 1;
    });
    use_one_node();
    const FuzzProgram before = best_;
    for (size_t i = best_.operations.size(); i > 0; --i) bypass_second_name(i - 1);
    for (size_t i = 0; i < best_.operations.size(); ++i) simplify_operation(i);
    if (best_ != before) remove_operations(1);
    simplify_volume();
    for (size_t i = 0; i < best_.operations.size(); ++i) simplify_numbers(i);
    return best_;
  }

 private:
  /// Keeps the change if the program is still valid and still fails.
  bool attempt(const std::function<void(FuzzProgram&)>& change) {
    FuzzProgram candidate = best_;
    change(candidate);
    const auto is_valid = [&](const FuzzOperation& one) {
      return operation_error(one).empty() &&
             (one.kind != Op::power_cut || one.argument == 0 || candidate.volume.has_barriers());
    };
    if (candidate == best_ || !std::ranges::all_of(candidate.operations, is_valid) ||
        !program_error(candidate).empty() || !fails_(candidate))
      return false;
    best_ = std::move(candidate);
    return true;
  }

  bool attempt_at(size_t index, const std::function<void(FuzzOperation&)>& change) {
    return attempt([&](FuzzProgram& program) { change(program.operations.at(index)); });
  }

  bool remove_where(const std::function<bool(const FuzzOperation&)>& unwanted) {
    return attempt([&](FuzzProgram& program) { std::erase_if(program.operations, unwanted); });
  }

  /// The objects of a failover program are independent, so a wrong result rarely needs more than its own.
  bool keep_only_object_of(const FuzzFinding& finding) {
    const int directory = finding.directory();
    if (directory == 0) return false;
    const auto is_elsewhere = [&](const FuzzOperation& one) {
      return one.directory != directory && !one.is_for_whole_volume();
    };
    const std::optional<int> file = finding.file();
    const auto is_for_other_file = [&](const FuzzOperation& one) {
      return is_elsewhere(one) || (one.has(kNamesFile) && file != one.file);
    };
    return (file && remove_where(is_for_other_file)) || remove_where(is_elsewhere);
  }

  void remove_directories() {
    const auto directories = [&] {
      std::set<int> used;
      for (const FuzzOperation& one : best_.operations)
        if (one.directory != 0) used.insert(one.directory);
      return std::vector<int>(used.begin(), used.end());
    };
    remove_chunks(
        directories().size() / 2, [&] { return directories().size(); },
        [&](size_t first, size_t end) {
          const std::vector<int> all = directories();
          if (end - first == all.size()) return;
          remove_where([&](const FuzzOperation& one) {
            return one.directory >= all.at(first) && one.directory <= all.at(end - 1);
          });
        });
  }

  /// Delta debugging: tries to remove ever smaller chunks of `count()` items, from the end.
  static void remove_chunks(size_t chunk, const std::function<size_t()>& count,
                            const std::function<void(size_t, size_t)>& try_removal) {
    for (chunk = std::max<size_t>(chunk, 1);;
         chunk = std::min((chunk + 1) / 2, std::max<size_t>(count() / 2, 1))) {
      for (size_t end = count(); end > 0; end -= std::min(end, chunk))
        try_removal(end - std::min(end, chunk), end);
      if (chunk == 1) return;
    }
  }

  void remove_parts() {
    const auto count = [&] { return split_into_parts(best_.operations).size(); };
    remove_chunks(count() / 2, count, [&](size_t first, size_t end) {
      if (end - first == count()) return;
      attempt([&](FuzzProgram& program) {
        const auto parts = split_into_parts(std::exchange(program.operations, {}));
        for (size_t i = 0; i < parts.size(); ++i)
          if (i < first || i >= end) append_part(program.operations, parts[i]);
      });
    });
  }

  void remove_operations(size_t chunk) {
    remove_chunks(
        chunk, [&] { return best_.operations.size(); },
        [&](size_t first, size_t end) {
          attempt([&](FuzzProgram& program) {
            const auto begin = program.operations.begin();
            program.operations.erase(begin + static_cast<ptrdiff_t>(first),
                                     begin + static_cast<ptrdiff_t>(end));
          });
        });
  }

  void use_one_node() {
    if (best_.is_failover() && best_.contains(Op::kill)) return;
    attempt([](FuzzProgram& program) {
      program.volume.nodes = 1;
      std::erase_if(program.operations, [](const FuzzOperation& one) { return one.kind == Op::disturb; });
      for (FuzzOperation& one : program.operations) {
        one.node = 1;
        one.concurrent = false;
      }
    });
  }

  /// A link or a rename often remains only because the later operations use the new name.
  void bypass_second_name(size_t index) {
    const FuzzOperation naming = best_.operations[index];
    if (naming.kind != Op::link && naming.kind != Op::rename && naming.kind != Op::reflink &&
        naming.kind != Op::clone)
      return;
    attempt([&](FuzzProgram& program) {
      std::vector<FuzzOperation>& all = program.operations;
      for (auto one = all.erase(all.begin() + static_cast<ptrdiff_t>(index)); one != all.end(); ++one) {
        if (one->has(kNamesFile) && one->file == naming.file) one->file = naming.source;
        if (one->has(kHasSource) && one->source == naming.file) one->source = naming.source;
      }
    });
  }

  void simplify_operation(size_t index) {
    const auto change = [&](const std::function<void(FuzzOperation&)>& how) {
      return attempt_at(index, how);
    };
    change([](FuzzOperation& one) { one.concurrent = false; });
    change([](FuzzOperation& one) { one.pieces = 1; });
    change([](FuzzOperation& one) { one.wait = FuzzWait::none; });
    if (!change([](FuzzOperation& one) { one.count = 1, one.stride = 0; }))
      while (change([](FuzzOperation& one) { one.count = std::max<int64_t>(2, one.count * 2 / 3); }) &&
             best_.operations[index].count > 2) {
      }
    const FuzzOperation original = best_.operations[index];
    const auto become = [&](Op kind) {
      return change([&](FuzzOperation& one) {
        one.kind = kind;
        one.source = 0;
        one.argument = 0;
        if (kind != Op::read && one.byte == 0) one.byte = 0x61;
      });
    };
    const Op kind = original.kind;
    if ((kind >= Op::append && kind <= Op::held_write) || kind == Op::fallocate || kind == Op::copy_range) {
      if (!become(Op::write) && original.has(kDirect) && !become(Op::direct_write) && kind == Op::held_write)
        become(Op::aio_write);
    } else if (original.has(kReads)) {
      become(Op::read);
    } else if (kind == Op::move_extents && change([](FuzzOperation& one) {
                 one.kind = Op::defragment;
                 one.argument = kMaxCallLength;
               })) {
      return;
    } else if (kind == Op::open_truncate) {
      change([](FuzzOperation& one) { one.kind = Op::truncate; });
    } else if (kind != Op::write && original.has(kUsesDescriptor)) {
      // The operation may be there only because it creates the file or sets its size.
      const int64_t end = kind == Op::truncate && original.offset > 0 ? original.offset : kSectorBytes;
      const int64_t offset = end > kMaxCallLength ? end - 1 : 0;
      if (change([&](FuzzOperation& one) {
            one = {.node = one.node,
                   .kind = Op::write,
                   .file = one.file,
                   .offset = offset,
                   .length = end - offset,
                   .byte = 0x61,
                   .directory = one.directory,
                   .wait = one.wait};
          }))
        return;
    }
    if (original.has(kHasSource) && original.has(kRange) && best_.operations[index].kind == kind)
      change([cluster = best_.volume.cluster](FuzzOperation& one) {
        one.offset -= one.offset % cluster;
        one.argument -= one.argument % cluster;
        one.length = std::max(cluster, one.length - one.length % cluster);
      });
    if (kind == Op::kill && best_.volume.nodes == 1)
      change([](FuzzOperation& one) { one = {.kind = Op::power_cut}; });
    if (!original.has(kHasSource) || kind == Op::rename)
      if (kind != Op::defragment && kind != Op::move_extents && kind != Op::chmod && kind != Op::set_mtime)
        change([](FuzzOperation& one) { one.argument = 0; });
  }

  void simplify_volume() {
    if (attempt([](FuzzProgram& program) {
          program.volume = {.file_system = program.volume.file_system, .nodes = program.volume.nodes};
        }))
      return;
    const FuzzVolume original = best_.volume;
    for (const auto list : {&FuzzVolume::features, &FuzzVolume::options})
      for (const std::string& word : original.*list)
        attempt([&](FuzzProgram& program) { std::erase(program.volume.*list, word); });
    attempt([](FuzzProgram& program) { program.volume.block = kPageBytes; });
    attempt([](FuzzProgram& program) { program.volume.cluster = kPageBytes; });
  }

  void simplify_numbers(size_t index) {
    const FuzzOperation original = best_.operations[index];
    const bool has_length =
        original.has(kRange) || original.kind == Op::append || original.kind == Op::direct_append;
    const auto simplify = [&](int64_t FuzzOperation::*field, int64_t smallest) {
      const int64_t value = original.*field;
      for (const int64_t simpler :
           {smallest, value / kPageBytes * kPageBytes, value / kSectorBytes * kSectorBytes})
        if (simpler == value ||
            (simpler < value && attempt_at(index, [&](FuzzOperation& one) { one.*field = simpler; })))
          return;
    };
    if (original.has(kRange) || original.kind == Op::truncate) simplify(&FuzzOperation::offset, 0);
    // A length of 512 would turn a clone of whole clusters into another case.
    if (has_length && !original.has(kHasSource)) simplify(&FuzzOperation::length, kSectorBytes);
  }

  FuzzProgram best_;
  const std::function<bool(const FuzzProgram&)>& fails_;
};

}  // namespace

FuzzProgram shrink_fuzz_program(FuzzProgram program, const std::function<bool(const FuzzProgram&)>& fails,
                                const FuzzFinding& finding) {
  return ProgramShrinker(std::move(program), fails).shrink(finding);
}

}  // namespace o2lab
