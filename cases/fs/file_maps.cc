// SPDX-License-Identifier: GPL-2.0-or-later
// A case for the calls with which backup and copy tools read a sparse file.
#include <gtest/gtest.h>

#include <fstream>
#include <random>

#include "fs/program_volume.h"
#include "fs/session.h"
#include "same_data.h"

namespace o2lab {
namespace file_map_cases {

constexpr size_t kCluster = 8192;
constexpr size_t kClusters = 16;

constexpr size_t kLast = 0x1, kInline = 0x300, kUnwritten = 0x800, kShared = 0x2000;  // FIEMAP_EXTENT_*

struct Extent {
  size_t start, end, physical, flags;  ///< in bytes

  std::string text() const { return fmt::format("{} to {} with flags {:#x}\n", start, end, flags); }
};

/// Parses the output of "fiemap -v" of xfs_io.
std::vector<Extent> parse_fiemap(const std::string& text) {
  constexpr size_t kSector = 512;
  static const Pattern extent(R"(\[(\d+)\.\.(\d+)\]: +(\d+)\.\.\d+ +\d+ +(0x[0-9a-f]+))");
  std::vector<Extent> out;
  for (const std::string& line : split_lines(text))
    if (const auto match = extent.find_first(line)) {
      const auto number = [&](size_t group) { return std::stoul(match->groups[group], nullptr, 0); };
      out.push_back({number(1) * kSector, (number(2) + 1) * kSector, number(3) * kSector, number(4)});
    }
  return out;
}

/// The expected state of the file. Each method that changes it returns the command of xfs_io.
struct SparseFile {
  std::string bytes;
  /// One character for each cluster: '.' is a hole, 'u' is unwritten and 'd' has data.
  std::string clusters = std::string(kClusters, '.');
  bool is_inline = true;
  bool is_shared = false;

  static size_t clusters_for(size_t size) { return (size + kCluster - 1) / kCluster; }

  std::string write(size_t offset, size_t length, char byte) {
    bytes.resize(std::max(bytes.size(), offset + length));
    bytes.replace(offset, length, length, byte);
    is_inline = is_inline && bytes.size() <= 800;
    for (size_t i = offset / kCluster; i < clusters_for(offset + length); ++i) clusters.at(i) = 'd';
    return fmt::format("pwrite -q -S {} {} {}", int{byte}, offset, length);
  }
  std::string allocate(size_t first, size_t count, bool keep_size) {
    if (!keep_size) bytes.resize(std::max(bytes.size(), (first + count) * kCluster));
    for (size_t i = first; i < first + count; ++i) clusters.at(i) = clusters.at(i) == 'd' ? 'd' : 'u';
    return fmt::format("falloc {}{} {}", keep_size ? "-k " : "", first * kCluster, count * kCluster);
  }
  std::string punch(size_t cluster) {
    bytes.replace(cluster * kCluster, kCluster, kCluster, '\0');
    clusters.at(cluster) = '.';
    return fmt::format("fpunch {} {}", cluster * kCluster, kCluster);
  }
  std::string truncate(size_t size) {
    for (size_t i = clusters_for(size); i < kClusters && size < bytes.size(); ++i) clusters[i] = '.';
    bytes.resize(size);
    if (size == 0) *this = {};
    return fmt::format("truncate {}", size);
  }

  /// Returns the result of SEEK_DATA or SEEK_HOLE as xfs_io prints it.
  std::string seek(size_t offset, bool to_data) const {
    if (offset >= bytes.size()) return "EOF";
    for (; offset < bytes.size(); offset = (offset / kCluster + 1) * kCluster)
      if ((clusters.at(offset / kCluster) == 'd') == to_data) return std::to_string(offset);
    return to_data ? "EOF" : std::to_string(bytes.size());
  }
  /// Returns the bytes from `offset` on as `o2work runs` prints them.
  std::string runs_from(size_t offset) const {
    std::string out;
    for (size_t end = offset; offset < bytes.size(); offset = end) {
      end = std::min(bytes.size(), bytes.find_first_not_of(bytes[offset], offset));
      out += fmt::format("{}*{:02x}\n", end - offset, int{bytes[offset]});
    }
    return out;
  }
};

/// Both nodes keep the file open, so that only the call under test can refresh their cached inode.
class MapChecker {
 public:
  MapChecker(Lab& lab, ProgramVolume& volume) : lab_(lab), volume_(volume) {
    for (const int node : {1, 2})
      sessions_[node] = Session::xfs_io(lab, lab.node(node), ProgramVolume::path() + "/f");
  }

  static constexpr int kChanges = 11, kQueries = 4;

  /// Makes a change on one node and all queries on the other. kChanges and kQueries have no common divisor,
  /// so that each query is the first one after each change in some step.
  void run_step(int step) {
    const int changer = 1 + step / kChanges % 2, reader = 3 - changer;
    lab_.step(fmt::format("step {}", step));
    const size_t old_size = file_.bytes.size();
    change(changer, step);
    check_seek(changer, step % 2 == 0);
    for (int query = step; query < step + kQueries; ++query) {
      if (query % kQueries < 2) check_seek(reader, query % kQueries == 0);
      if (query % kQueries == 2) check_fiemap(reader, 0, kClusters * kCluster);
      if (query % kQueries == 3) send_file(reader, step, query == step ? old_size : file_.bytes.size());
    }
    if (!file_.is_inline) {
      const size_t offset = below(kClusters * kCluster / 2);
      check_fiemap(reader, offset, 1 + below(kClusters * kCluster / 2));
    }
  }

  /// Checks a file with several leaves of extents above 4 GiB, while it loses its last extents.
  void check_large_file() {
    lab_.step("a large file with many extents");
    constexpr size_t kStart = size_t{5} << 30;
    const auto offset_of = [](size_t extent) { return kStart + 2 * extent * kCluster; };
    const auto is_unwritten = [](size_t extent) { return extent % 3 == 1; };
    // An extent block holds 60 extents.
    constexpr std::array<size_t, 6> kCounts{130, 121, 120, 119, 60, 0};
    std::string commands = "truncate 0";
    for (size_t i = 0; i < kCounts[0]; ++i)
      commands += fmt::format("\n{} {} {}", is_unwritten(i) ? "falloc" : "pwrite -q", offset_of(i), kCluster);
    sessions_.at(1)->run_silent(commands);
    for (const size_t count : kCounts) {
      sessions_.at(1)->run_silent(fmt::format("fpunch {} 4m", offset_of(count)));
      std::string bounds = "Whence\tResult\nHOLE\t0\n", expected, seen;
      for (size_t i = 0; i < count; ++i) {
        if (!is_unwritten(i))
          bounds += fmt::format("DATA\t{}\nHOLE\t{}\n", offset_of(i), offset_of(i) + kCluster);
        expected += Extent{offset_of(i), offset_of(i) + kCluster, 0,
                           (is_unwritten(i) ? kUnwritten : 0) | (i + 1 == count ? kLast : 0)}
                        .text();
      }
      for (const Extent& one : parse_fiemap(sessions_.at(2)->run("fiemap -v"))) seen += one.text();
      expect_same_data(lab_, seen, expected, fmt::format("the map of {} extents", count));
      expect_same_data(lab_, sessions_.at(2)->run("seek -a -r 0"), bounds,
                       fmt::format("the data and holes of {} extents", count));
    }
  }

  void finish() {
    lab_.step("compare what sendfile has copied");
    for (const auto& [node, session] : sessions_) {
      session->end();
      if (!sent_.contains(node)) continue;
      expect_same_data(lab_, lab_.node(node).sh("o2work runs /tmp/sent-*"), sent_[node], "the copies");
    }
  }

 private:
  size_t below(size_t limit) { return random_() % limit; }

  void change(int node, int step) {
    const auto byte = static_cast<char>(1 + step);
    const size_t size = file_.bytes.size(), choice = below(2), odd = 1 + below(kCluster - 200);
    std::string command;
    switch (step % kChanges) {
      case 0:
        command = file_.truncate(0) + "\n";
        command += file_.write(0, 100, byte);
        break;
      case 1:
        command = file_.write(300, 200, byte);
        break;
      case 2:
        command = file_.write((2 + choice) * kCluster + odd, 2 * kCluster, byte);
        break;
      case 3:
        command = file_.allocate(4 + choice, 5, false);
        break;
      case 4:
        command = file_.write(7 * kCluster + odd, 100, byte);
        break;
      case 5:
        command = file_.punch(3 * choice);
        break;
      case 6:
        command = file_.truncate(11 * kCluster + odd);
        break;
      case 7:
        command = file_.write(size, choice == 0 ? 100 : 13 * kCluster - size, byte);
        break;
      case 8:
        command = file_.allocate(13 + choice, 2, true);
        break;
      case 9:
        command = file_.truncate((7 + choice) * kCluster + odd);
        break;
      default:
        lab_.node(node).sh(
            fmt::format("cd {} && o2work call reflink f copy{} | grep ok", ProgramVolume::path(), step));
        file_.is_shared = true;
    }
    sessions_.at(node)->run_silent(command);
  }

  void check_seek(int node, bool to_data) {
    const size_t size = file_.bytes.size();
    std::vector<size_t> offsets{size - 1, size, size + kCluster};
    for (size_t at = 0; at < size; at += kCluster) offsets.push_back(at + below(2) * below(kCluster));
    std::string commands, expected;
    for (const size_t offset : offsets) {
      commands += fmt::format("seek -{} {}\n", to_data ? 'd' : 'h', offset);
      expected +=
          fmt::format("Whence\tResult\n{}\t{}\n", to_data ? "DATA" : "HOLE", file_.seek(offset, to_data));
    }
    expect_same_data(
        lab_, sessions_.at(node)->run(commands), expected,
        fmt::format("node {} seeks from {} in {}", node, fmt::join(offsets, " "), file_.clusters));
  }

  /// Checks the place, the flags and the content on the disk of the extents in a range.
  void check_fiemap(int node, size_t offset, size_t length) {
    const std::string text = sessions_.at(node)->run(fmt::format("fiemap -v {} {}", offset, length));
    std::string seen(kClusters, '.');
    bool is_right = true;
    for (const Extent& one : parse_fiemap(text)) {
      const size_t start = one.start, end = SparseFile::clusters_for(one.end), flags = one.flags;
      is_right = is_right && end <= kClusters && start < offset + length && end * kCluster > offset &&
                 (flags & ~kUnwritten) == ((end == file_.clusters.find_last_not_of('.') + 1 ? kLast : 0) |
                                           (file_.is_inline ? kInline : 0) | (file_.is_shared ? kShared : 0));
      for (size_t i = start / kCluster; i < end && is_right; ++i)
        seen[i] = (flags & kUnwritten) != 0 ? 'u' : 'd';
      if (is_right && (flags & (kUnwritten | kInline)) == 0 && start < file_.bytes.size())
        is_right = is_on_disk(file_.bytes.substr(start, end * kCluster - start), one.physical);
    }
    const size_t first = offset / kCluster, count = SparseFile::clusters_for(offset + length) - first;
    if (!is_right || seen.substr(first, count) != file_.clusters.substr(first, count))
      lab_.fail_with_data_corruption(fmt::format("node {} maps {} bytes at {} of {} wrongly: {}", node,
                                                 length, offset, file_.clusters, text));
  }

  bool is_on_disk(const std::string& bytes, size_t offset) const {
    std::string seen(bytes.size(), '\0');
    std::ifstream(volume_.disk())
        .seekg(static_cast<std::streamoff>(offset))
        .read(seen.data(), std::ssize(seen));
    return seen == bytes;
  }

  void send_file(int node, int step, size_t cached_size) {
    // The length is given, because xfs_io would otherwise call fstat().
    const size_t offset = below(2) * below(file_.bytes.size());
    if (offset >= cached_size &&
        volume_.avoids("sendfile-ends-early", fmt::format("sendfile past the cached size in step {}", step)))
      sessions_.at(node)->run("stat");
    sessions_.at(node)->run(fmt::format("open -f /tmp/sent-{:02}\nsendfile -f 0 {} {}\nclose", step, offset,
                                        kClusters * kCluster));
    sent_[node] += file_.runs_from(offset);
  }

  Lab& lab_;
  ProgramVolume& volume_;
  std::map<int, std::unique_ptr<Session>> sessions_;
  std::map<int, std::string> sent_;
  SparseFile file_;
  std::mt19937_64 random_{1};  // the result must not depend on chance
};

LAB_CASE(
    FileMaps, SeekFiemapAndSendfileSeeEachChange, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "SEEK_DATA, SEEK_HOLE, fiemap and sendfile report exactly the data and the holes of a file that another node has just changed")) {
  ProgramVolume volume(lab, fmt::format("nodes=2 block=1024 cluster={} features=refcount", kCluster));
  MapChecker checker(lab, volume);
  for (int step = 0; step < MapChecker::kChanges * MapChecker::kQueries && !lab.record().failed(); ++step)
    checker.run_step(step);
  checker.check_large_file();
  checker.finish();
  volume.unmount_and_check();
}

}  // namespace file_map_cases
}  // namespace o2lab
