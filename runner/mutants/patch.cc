// SPDX-License-Identifier: GPL-2.0-or-later
#include "runner/mutants/patch.h"

#include "base/error.h"
#include "base/files/temporary_dir.h"
#include "base/process/process.h"

namespace o2lab::mutants {

namespace {

/// Text to insert into a file, by offset, from the end of the file to its start.
using Insertions = std::map<size_t, std::string, std::greater<>>;

std::string diff_of(const fs::path& source_tree, const std::string& file, const std::string& new_text) {
  const std::string path = fs::path(kClusterDir) / file;
  const bool is_new = !fs::exists(source_tree / path);
  const TemporaryDir scratch(source_tree.parent_path() / "tmp");
  write_file(scratch.path() / file, new_text);
  const ProgramResult diff = run_program({"diff", "-upN", "--label", is_new ? "/dev/null" : "a/" + path,
                                          "--label", "b/" + path, source_tree / path, scratch.path() / file},
                                         Deadline::in_host_time(60s));
  if (diff.status.code != 1) fail(ErrorKind::infra, "diff of {}: {}: {}", path, diff.status.text(), diff.out);
  return fmt::format("diff --git a/{0} b/{0}\n{1}{2}", path, is_new ? "new file mode 100644\n" : "",
                     diff.out);
}

/// Sites may nest. Where two begin at the same offset, the comparison is the inner one.
void wrap_site(int number, const Site& site, Insertions& insertions) {
  std::string& opening = insertions[site.bytes.begin];
  if (site.mutation == Mutation::remove) {
    opening += fmt::format("{{ if (!o2mutant_acts({})) ", number);
  } else if (site.mutation == Mutation::shift) {
    opening += fmt::format("o2mutant_shift({}, {}, ", number, site.shifted_operator);
    insertions[site.operator_bytes.begin] += ',';
    insertions[site.operator_bytes.end] += ',';
  } else {
    opening.insert(0, fmt::format("o2mutant_choose({}, {}, ", number, site.mutation == Mutation::force_true));
  }
  insertions[site.bytes.end].insert(0, site.mutation == Mutation::remove ? " }" : ")");
}

}  // namespace

std::string switchable_patch(const std::map<int, Site>& mutants, const fs::path& source_tree,
                             const fs::path& support_dir) {
  std::map<std::string, Insertions> by_file;
  for (const auto& [number, site] : mutants) wrap_site(number, site, by_file[site.file]);
  std::string out = "Subject: [PATCH] mutants behind the parameter ocfs2_nodemanager.mutants\n\n---\n";
  out += diff_of(source_tree, "Makefile",
                 read_file(source_tree / kClusterDir / "Makefile") + "ocfs2_nodemanager-y += mutants.o\n");
  for (const char* file : {"mutants.c", "mutants.h"})
    out += diff_of(source_tree, file, read_file(support_dir / file));
  for (const auto& [file, insertions] : by_file) {
    std::string text = read_file(source_tree / kClusterDir / file);
    for (const auto& [offset, inserted] : insertions) text.insert(offset, inserted);
    // The include shares the line of the SPDX comment, so that all lines keep their numbers.
    out += diff_of(source_tree, file, "#include \"mutants.h\" " + text);
  }
  return out;
}

std::string plain_patch(const Site& site, const fs::path& source_tree) {
  std::string text = read_file(source_tree / kClusterDir / site.file);
  const auto replace = [&](Span bytes, const std::string& by) {
    text.replace(bytes.begin, bytes.end - bytes.begin, by);
  };
  if (site.mutation == Mutation::remove)
    replace(site.bytes, "do { } while (0);");
  else if (site.mutation == Mutation::shift)
    replace(site.operator_bytes, site.shifted_operator);
  else
    replace(site.bytes, fmt::format("({}) {}", site.text,
                                    site.mutation == Mutation::force_true ? "|| true" : "&& false"));
  return fmt::format("Subject: [PATCH] planted: a mutant of {}()\n\nThis code is {}: {}\n---\n{}",
                     site.function, site.mutation_text(), site.text, diff_of(source_tree, site.file, text));
}

}  // namespace o2lab::mutants
