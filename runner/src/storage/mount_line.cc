// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/mount_line.h"

#include <algorithm>
#include <set>

#include "base/text/strings.h"

namespace o2lab {

namespace {

constexpr const char* kFileSystemOption = "x-o2lab-type";

struct MountLine {
  std::string file_system, options;
};

bool is_cluster_file_system(const std::string& word) {
  return word == "ocfs2" || word == "gfs2";
}

bool is_mount_command(const std::string& word) {
  const std::string name =
      word.substr(word.starts_with('/') && contains(word, "bin/") ? word.rfind('/') + 1 : 0);
  return name == "mount" || name == "mount.ocfs2" || name == "mount.gfs2";
}

/// Returns nothing but the text itself if a word is not part of a mount command, as in a sentence.
MountLine read_mount_command(const std::vector<std::string>& words, const std::string& text) {
  MountLine line;
  for (size_t at = 0; at < words.size(); ++at) {
    const std::string& word = words[at];
    const bool has_next = at + 1 < words.size();
    if (is_mount_command(word))
      line.file_system = contains(word, ".") ? word.substr(word.rfind('.') + 1) : "";
    else if ((word == "-t" || word == "--types") && has_next)
      line.file_system = words[++at];
    else if ((word == "-o" || word == "--options") && has_next)
      line.options += "," + trimmed(words[++at], "\"'");
    else if (word.starts_with("-o"))
      line.options += "," + trimmed(word.substr(2), "\"'");
    else if (word == "-r" || word == "-w")
      line.options += word == "-r" ? ",ro" : ",rw";
    else if (word == "-L" || word == "-U")
      ++at;
    else if (line.options.ends_with(',') && !word.starts_with('/'))
      line.options += word;
    else if (word != "-v" && word.find_first_of("/$<") != 0 && !word.starts_with("UUID=") &&
             !word.starts_with("LABEL="))
      return {"", text};
  }
  if (line.options.empty()) line.options = "defaults";
  return line;
}

MountLine read_mount_line(const std::string& text) {
  const std::vector<std::string> words = split_words(text);
  if (text.starts_with('-')) return read_mount_command(words, text);
  if (const auto command = std::ranges::find_if(words, is_mount_command); words.end() - command > 1)
    return read_mount_command({command, words.end()}, text);
  // mount(8) prints "DEVICE on DIRECTORY type TYPE (OPTIONS)". All tables have the type in their third
  // column.
  const size_t type = words.size() > 5 && words[1] == "on" && words[3] == "type" ? 4 : 2;
  if (words.size() <= type + 1 || !is_cluster_file_system(words[type]) || !contains(words[type / 2], "/"))
    return {"", text.starts_with('(') ? trimmed(text, "()") : text};
  MountLine line{words[type], words[type + 1]};
  for (size_t at = type + 2;
       at < words.size() && line.options.ends_with(',') && !parse_number<int>(words[at]); ++at)
    line.options += words[at];
  line.options = trimmed(line.options, "()");
  return line;
}

}  // namespace

std::vector<std::string> mount_options_in(const std::string& text) {
  const MountLine line = read_mount_line(text);
  std::vector<std::string> options;
  if (!line.file_system.empty()) options.push_back(kFileSystemOption + ("=" + line.file_system));
  for (const std::string& option : split_at(line.options, ',')) options.push_back(trimmed(option));
  // /proc/mounts has an empty option after localflocks. The options for systemd have their own syntax.
  std::erase(options, "");
  for (std::string& option : options)
    if (option.starts_with("x-systemd.")) option = "x-systemd";
  // A whole line states all options, so it also turns off the ACLs that the lab enables on GFS2.
  if (line.file_system == "gfs2" && std::ranges::count(options, "acl") == 0) options.emplace_back("noacl");
  return options;
}

VolumeIdentity take_identity_options(std::vector<std::string>& options) {
  static const std::set<std::string> of_server{"auto",      "noauto",   "nofail",  "comment",
                                               "x-systemd", "seclabel", "hostdata"};
  VolumeIdentity out;
  const bool has_no_heartbeat = std::ranges::count(options, "heartbeat=none") > 0 &&
                                std::ranges::count(options, kFileSystemOption + std::string("=ocfs2")) > 0;
  std::erase_if(options, [&](const std::string& option) {
    const std::string name = option.substr(0, option.find('=')), value = option.substr(option.find('=') + 1);
    if (name == kFileSystemOption)
      out.file_system = value;
    else if (option == "heartbeat=local" || option == "heartbeat=global")
      out.heartbeat = value;
    else if (name == "cluster_stack")
      out.stack = value;
    else if (name == "lockproto")
      out.lock_protocol = value;
    else if (name == "locktable")
      out.set_lock_table(value);
    else
      return option == "heartbeat=none" || of_server.contains(name);
    // These two override the superblock, so the kernel needs them.
    return name != "lockproto" && name != "locktable";
  });
  out.is_local = has_no_heartbeat && out.stack.empty();
  return out;
}

}  // namespace o2lab
