// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/build_record.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/files/temporary_dir.h"

namespace o2lab {
namespace build_record_test {

using nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;

/// Has every key, although no single build does.
constexpr const char* kFullRecord = R"({
  "flavour": "custom", "config_description": "lab config + CONFIG_KASAN=y", "hash": "abc", "release": "6.12.9",
  "memory_mib": 512, "binary": true,
  "source": {"kind": "debian", "path": "/src.tar.xz", "base": "6.12", "version": "6.12.9-2", "recorded": "6.12.9-1"},
  "series": "/series", "patches": [{"name": "0001-a.patch", "sha256": "11", "origin": "fixes", "unknown": 1}],
  "parts": ["00"], "found_parts": ["10"], "changed_files": ["fs/dlm/lock.c"], "not_built": ["mm/filemap.c"],
  "present_fixes": ["0002"], "without": ["0003"], "left_out_fixes": [{"number": "0004", "reason": "conflict"}],
  "modules": [{"name": "fs/ocfs2/ocfs2.ko", "build_id": "22"}], "deferred": ["fs/gfs2"],
  "all_modules": "binary/1", "disk_format": "ext4", "root_disk": "/disk.ext4", "root_disk_hash": "33"})";

void expect_no_values(const BuildRecord& record) {
  for (const auto& text : {record.flavour, record.config_description, record.series, record.root_disk})
    EXPECT_FALSE(text.has_value());
  for (const std::string& text :
       {record.hash, record.release, record.all_modules, record.disk_format, record.root_disk_hash})
    EXPECT_EQ(text, "");
  for (const auto& list : {record.parts, record.found_parts, record.changed_files, record.not_built,
                           record.present_fixes, record.without, record.left_out_fixes})
    EXPECT_THAT(list, IsEmpty());
  EXPECT_EQ(record.memory_mib, 0U);
  EXPECT_EQ(record.source, BuildSource());
  EXPECT_TRUE(record.patches.empty() && record.modules.empty());
  EXPECT_FALSE(record.has_source || record.lists_patches || record.lists_found_parts || record.lists_modules);
}

TEST(BuildRecord, HasEveryFieldOfAFullRecord) {
  const BuildRecord record = parse_build_record(json::parse(kFullRecord));
  EXPECT_TRUE(record.is_valid && record.is_binary && record.has_deferred_modules);
  EXPECT_TRUE(record.has_source && record.lists_patches && record.lists_found_parts && record.lists_modules);
  EXPECT_EQ(record.flavour, "custom");
  EXPECT_EQ(record.config_description, "lab config + CONFIG_KASAN=y");
  EXPECT_EQ(record.hash, "abc");
  EXPECT_EQ(record.release, "6.12.9");
  EXPECT_EQ(record.memory_mib, 512U);
  EXPECT_EQ(record.source, (BuildSource{"debian", "/src.tar.xz", "6.12", "6.12.9-2", "6.12.9-1"}));
  EXPECT_EQ(record.series, "/series");
  ASSERT_THAT(record.patches, ElementsAre(BuildPatch{"0001-a.patch", "11", "fixes"}));
  EXPECT_EQ(record.patches[0].number(), "0001");
  EXPECT_THAT(record.parts, ElementsAre("00"));
  EXPECT_THAT(record.found_parts, ElementsAre("10"));
  EXPECT_THAT(record.changed_files, ElementsAre("fs/dlm/lock.c"));
  EXPECT_THAT(record.not_built, ElementsAre("mm/filemap.c"));
  EXPECT_THAT(record.present_fixes, ElementsAre("0002"));
  EXPECT_THAT(record.without, ElementsAre("0003"));
  EXPECT_THAT(record.left_out_fixes, ElementsAre("0004"));
  ASSERT_EQ(record.modules.size(), 1U);
  EXPECT_EQ(record.modules[0].name, "fs/ocfs2/ocfs2.ko");
  EXPECT_EQ(record.modules[0].build_id, "22");
  EXPECT_EQ(record.all_modules, "binary/1");
  EXPECT_EQ(record.disk_format, "ext4");
  EXPECT_EQ(record.root_disk, "/disk.ext4");
  EXPECT_EQ(record.root_disk_hash, "33");
}

TEST(BuildRecord, IsEmptyWithoutKeys) {
  for (const json& empty : {json::object(), json(), json::array(), json("text")}) {
    const BuildRecord record = parse_build_record(empty);
    expect_no_values(record);
    EXPECT_FALSE(record.is_binary || record.has_deferred_modules);
    EXPECT_EQ(record.is_valid, empty.is_object());
  }
}

TEST(BuildRecord, ReadsTheKeysOfTheOldestRelease) {
  KernelBuild kernel;
  kernel.info = json::parse(R"({
    "flavour": "lab", "hash": "abc", "release": "6.1.9", "memory_mib": 0,
    "source": {"kind": "debian", "path": "/src.tar.xz", "version": "6.1.9-1", "recorded": "6.1.9-1"},
    "series": "/series", "patches": [{"name": "0001-a.patch", "sha256": "11"}], "parts": ["00"],
    "fragments": [{"name": "lab.config", "sha256": "22"}], "compiler": "gcc", "modules": []})");
  const BuildRecord record = build_record_of(kernel);
  EXPECT_EQ(record.source, (BuildSource{"debian", "/src.tar.xz", std::nullopt, "6.1.9-1", "6.1.9-1"}));
  EXPECT_THAT(record.patches, ElementsAre(BuildPatch{"0001-a.patch", "11", std::nullopt}));
  EXPECT_FALSE(record.lists_found_parts);
  EXPECT_TRUE(record.lists_modules);
  EXPECT_TRUE(is_since(kernel, "6.1")) << "the version replaces the missing base";
  EXPECT_EQ(describe(kernel), "Debian 6.1.9 + 0001-a.patch, lab config");
}

TEST(BuildRecord, TreatsAValueOfTheWrongTypeAsMissing) {
  for (const json& wrong : {json(), json(true), json(-1)}) {
    json in = json::parse(kFullRecord);
    for (json& value : in) value = wrong;
    expect_no_values(parse_build_record(in));
  }
  const BuildRecord record = parse_build_record(json::parse(R"({
    "hash": "abc", "memory_mib": "512", "source": {"kind": 1, "version": "7.3"}, "parts": [0, "10"],
    "without": "0001", "patches": ["0001-a.patch", {"name": 2, "origin": null}]})"));
  EXPECT_EQ(record.hash, "abc");
  EXPECT_EQ(record.memory_mib, 0U);
  EXPECT_EQ(record.source, (BuildSource{"", "", std::nullopt, "7.3", ""}));
  EXPECT_THAT(record.parts, ElementsAre("10"));
  EXPECT_THAT(record.without, IsEmpty());
  EXPECT_THAT(record.patches, ElementsAre(BuildPatch(), BuildPatch()));
}

TEST(BuildRecord, VerbatimPatchesKeepUnknownKeys) {
  EXPECT_EQ(verbatim_patches_of(json::parse(kFullRecord)).dump(),
            R"([{"name":"0001-a.patch","origin":"fixes","sha256":"11","unknown":1}])");
  EXPECT_EQ(verbatim_patches_of(json::object()).dump(), "[]");
}

TEST(BuildRecord, IsInvalidForAMissingOrDamagedFile) {
  const TemporaryDir dir(testing::TempDir());
  EXPECT_FALSE(read_build_record(dir.path()).is_valid);
  write_file(dir.path() / "build.json", "{");
  EXPECT_FALSE(read_build_record(dir.path()).is_valid);
  write_file(dir.path() / "build.json", kFullRecord);
  EXPECT_EQ(read_build_record(dir.path()).hash, "abc");
}

TEST(BuildRecord, KernelWithoutAJsonObjectIsRefused) {
  const TemporaryDir dir(testing::TempDir());
  for (const char* file : {"vmlinux", "modules.erofs", "release", "build.json"})
    write_file(dir.path() / file, "[]");
  EXPECT_THAT([&] { read_kernel(dir.path(), "lab", "rebuild"); },
              testing::ThrowsMessage<Error>(HasSubstr("build.json: not a JSON object: rebuild")));
}

TEST(ImageRecord, HasEveryFieldOfAFullRecord) {
  const ImageRecord record = parse_image_record(json::parse(
      R"({"hash": "abc", "release": "bookworm", "base_checkpoints": true, "packages": {"bash": "5.2"}})"));
  EXPECT_EQ(record.hash, "abc");
  EXPECT_EQ(record.release, "bookworm");
  EXPECT_TRUE(record.base_checkpoints);
  EXPECT_THAT(record.packages, ElementsAre(Pair("bash", "5.2")));
}

TEST(ImageRecord, IsEmptyForMissingKeysAndWrongTypes) {
  for (const char* text :
       {"null", "{}", R"({"hash": 1, "release": [], "base_checkpoints": "yes", "packages": ["bash"]})"}) {
    const ImageRecord record = parse_image_record(json::parse(text));
    EXPECT_EQ(record.hash + record.release, "");
    EXPECT_FALSE(record.base_checkpoints);
    EXPECT_THAT(record.packages, IsEmpty());
  }
}

}  // namespace build_record_test
}  // namespace o2lab
