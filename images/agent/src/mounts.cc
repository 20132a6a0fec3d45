// SPDX-License-Identifier: GPL-2.0-or-later
#include "mounts.h"

#include <sys/sysmacros.h>

#include <algorithm>
#include <tuple>

namespace o2member {

namespace {

// For a partition of a loop device, sysfs has the backing file in the parent directory.
std::string backing_file(Host& host, const std::string& device) {
  const std::string directory = "/sys/dev/block/" + device;
  for (const char* attribute : {"/loop/backing_file", "/../loop/backing_file"})
    if (const auto file = host.read(directory + attribute)) return file->substr(0, file->rfind('\n'));
  return "";
}

}  // namespace

std::vector<Mount> read_mounts(Host& host, const std::string& proc_directory) {
  const auto text = host.read(proc_directory + "/mountinfo");
  if (!text) fail(proc_directory + "/mountinfo cannot be read: is /proc mounted?");
  std::vector<Mount> mounts;
  for (const auto& words : split_rows(*text, 6)) {
    const auto dash = std::ranges::find(words, "-");
    if (words.end() - dash < 4) continue;
    mounts.push_back({.major_minor = words[2],
                      .point = decode_octal_escapes(words[4]),
                      .fstype = dash[1],
                      .source = decode_octal_escapes(dash[2]),
                      .super_options = dash[3],
                      .loop_backing_file = backing_file(host, words[2])});
  }
  return mounts;
}

bool VolumeDevice::matches(const Mount& mount) const {
  if (mount.fstype != "ocfs2") return false;
  return major_minor.empty() ? mount.source == device_path : mount.major_minor == major_minor;
}

std::string format_device_number(dev_t number) {
  return std::to_string(major(number)) + ":" + std::to_string(minor(number));
}

std::vector<Mount> mounts_in_unmount_order(const std::vector<Mount>& mounts, const VolumeDevice& volume_dev) {
  std::vector<size_t> chosen;
  // layers[i] counts the loop devices that are stacked between mounts[i] and the volume. The count is 0 for
  // the volume's own mounts and for ordinary mounts below its mount points.
  std::vector<long> layers(mounts.size());
  for (size_t i = 0; i < mounts.size(); ++i) {
    const Mount& mount = mounts[i];
    bool selected = volume_dev.matches(mount);
    for (const size_t j : chosen) {
      const bool is_backed_by =
          !mount.loop_backing_file.empty() && is_within(mount.loop_backing_file, mounts[j].point);
      if (!is_backed_by && !is_within(mount.point, mounts[j].point)) continue;
      selected = true;
      layers[i] = std::max(layers[i], layers[j] + (is_backed_by ? 1 : 0));
    }
    if (selected) chosen.push_back(i);
  }
  // Unmount first the mounts with the most loop devices between them and the volume, then those with the
  // deepest path, then the most recent ones.
  std::ranges::sort(chosen, std::greater{}, [&](size_t i) {
    return std::tuple(layers[i], std::ranges::count(mounts[i].point, '/'), i);
  });
  std::vector<Mount> ordered;
  for (const size_t i : chosen) ordered.push_back(mounts[i]);
  return ordered;
}

std::vector<NfsExport> nfs_exports_within(Host& host, const std::string& directory) {
  std::vector<NfsExport> exports;
  for (const auto& words : split_rows(host.read_trimmed("/var/lib/nfs/etab"), 2))
    if (is_within(decode_octal_escapes(words[0]), directory))
      exports.push_back(
          {.path = decode_octal_escapes(words[0]), .client = words[1].substr(0, words[1].find('('))});
  return exports;
}

std::optional<StateFile> StateFile::read(Host& host, const std::string& directory) {
  const std::vector<std::string> words = split_words(host.read_trimmed(path(directory)));
  if (words.size() < 2) return std::nullopt;
  return StateFile{.uuid = words[0], .major_minor = words[1]};
}

int StateFile::write(Host& host, const std::string& directory) const {
  host.make_directory(strip_trailing_slash(kRunDir));
  return host.replace_file(path(directory), uuid + " " + major_minor + "\n");
}

std::vector<std::string> StateFile::directories(Host& host) {
  std::vector<std::string> found;
  for (const std::string& name : host.list_or_empty(strip_trailing_slash(kRunDir))) {
    if (!name.ends_with(".state")) continue;
    std::string& directory = found.emplace_back();
    for (size_t i = 0; i < name.rfind('.'); ++i)
      directory += name[i] == '%' && name[++i] == '-' ? '/' : name[i];
  }
  return found;
}

}  // namespace o2member
