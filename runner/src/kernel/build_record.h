// SPDX-License-Identifier: GPL-2.0-or-later
// Typed, read-only views of the build.json of a kernel and the image.json of a root image. The JSON remains
// the stored form, so it keeps the keys that the runner does not read.
//
// A build may come from any release, so any key may be missing. A value of the wrong type counts as missing.
// A field is a std::optional if its readers need different defaults.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "kernel/builds.h"

namespace o2lab {

/// The source tree or package from which a kernel was built.
struct BuildSource {
  std::string kind;                 ///< "debian", "tree", "tarball" or "binary"
  std::string path;                 ///< of the tree, tarball or package
  std::optional<std::string> base;  ///< the stable series: "6.12"
  std::string version;              ///< "7.3.0", or the version of Debian's package: "6.12.122-1~deb12u1"
  std::string recorded;             ///< the version of Debian's package that o2lab pins for `base`

  bool operator==(const BuildSource&) const = default;
};

/// A patch that the build has applied.
struct BuildPatch {
  std::string name;  ///< the file name, without a directory
  std::string sha256;
  /// "fixes", "membership", "planted" or "other". A build of an earlier release does not record the origin.
  std::optional<std::string> origin;

  /// Returns the number with which the name begins: "0001".
  std::string number() const { return name.substr(0, name.find('-')); }
  bool operator==(const BuildPatch&) const = default;
};

/// A module for which the build has debug information.
struct BuildModule {
  std::string name;  ///< the path below modules/ in the kernel's directory: "fs/ocfs2/ocfs2.ko"
  std::string build_id;
};

/// The contents of build.json, which kernel-config/lib/result.sh and kernel-config/binary.sh write. A field
/// has the name of its key, unless its comment names the key.
struct BuildRecord {
  bool is_valid = false;  ///< false if the file is missing or is not a JSON object

  /// The configuration: "stock", "debug", "binary". KernelBuild::flavour is the name of the link instead.
  std::optional<std::string> flavour;
  std::optional<std::string> config_description;  ///< of a custom flavour: "lab config + CONFIG_KASAN=y"
  std::string hash;                               ///< identifies the build in results and checkpoint keys
  std::string release;                            ///< the output of `uname -r`
  unsigned memory_mib = 0;                        ///< minimum memory of a node; 0 if there is no minimum
  bool is_binary = false;                         ///< the key "binary" exists: nothing was compiled

  BuildSource source;
  bool has_source = false;  ///< the key "source" exists

  std::optional<std::string> series;       ///< the path of the series file, or "none"
  std::vector<BuildPatch> patches;         ///< in the order in which they were applied
  bool lists_patches = false;              ///< the key "patches" exists, so an empty list means no patch
  std::vector<std::string> parts;          ///< the parts of the series whose patches were all applied
  std::vector<std::string> found_parts;    ///< the parts of the series that the source contains
  bool lists_found_parts = false;          ///< the key "found_parts" exists
  std::vector<std::string> changed_files;  ///< the files changed by patches of the origins planted and other
  std::vector<std::string> not_built;      ///< patched files that this flavour does not compile

  std::vector<std::string> present_fixes;   ///< the numbers of the fixes that the source already contains
  std::vector<std::string> without;         ///< the numbers of the fixes that were omitted on request
  std::vector<std::string> left_out_fixes;  ///< the numbers of the fixes that the build had to leave out

  std::vector<BuildModule> modules;
  bool lists_modules = false;  ///< the key "modules" exists
  /// The key "deferred" exists: some modules are not compiled yet (kernel-config/lib/minimal.sh).
  bool has_deferred_modules = false;
  std::string all_modules;  ///< of a binary kernel: its unpacked packages, relative to the kernel cache
  std::string disk_format;  ///< of a binary kernel: "ext4" if it cannot mount EROFS

  /// The ext4 copy of the root image. LayerBuilder adds this key and the next to KernelBuild::info.
  std::optional<std::string> root_disk;
  std::string root_disk_hash;
};

/// The contents of image.json, which images/build.sh and images/layer/build.sh write.
struct ImageRecord {
  std::string hash;                             ///< identifies the image in results and checkpoint keys
  std::string release;                          ///< the Debian release
  bool base_checkpoints = false;                ///< the init of the image can attach disks after a restore
  std::map<std::string, std::string> packages;  ///< the version of each installed package
};

BuildRecord parse_build_record(const nlohmann::json& build_json);
/// Parses KernelBuild::info at each call, so the record follows every change of that member.
BuildRecord build_record_of(const KernelBuild& kernel);
/// Returns build_record_of(kernel).source without the cost of parsing the lists.
BuildSource build_source_of(const KernelBuild& kernel);
/// Reads the build.json in `kernel_dir`. A missing or damaged file gives an empty record.
BuildRecord read_build_record(const fs::path& kernel_dir);
/// Returns the list "patches" with all its keys, for output and hashes that must not depend on the parser.
nlohmann::json verbatim_patches_of(const nlohmann::json& build_json);

ImageRecord parse_image_record(const nlohmann::json& image_json);
/// Parses ImageBuild::info at each call.
ImageRecord image_record_of(const ImageBuild& image);
/// Reads the image.json in `image_dir`. A missing or damaged file gives an empty record.
ImageRecord read_image_record(const fs::path& image_dir);

}  // namespace o2lab
