// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/build_record.h"

#include <limits>

#include "base/text/parse_json.h"

namespace o2lab {

namespace {

/// Reads the members of a JSON object without throwing. Any other JSON value has no members.
class RecordFields {
 public:
  explicit RecordFields(const nlohmann::json& object) : object_(object) {}

  /// Returns null for a missing key.
  const nlohmann::json& value(const char* key) const {
    static const nlohmann::json missing;
    const auto found = object_.find(key);
    return found == object_.end() ? missing : *found;
  }

  std::optional<std::string> optional_text(const char* key) const {
    const nlohmann::json& member = value(key);
    if (!member.is_string()) return std::nullopt;
    return member.get<std::string>();
  }

  std::string text(const char* key) const { return optional_text(key).value_or(""); }

  unsigned number(const char* key) const {
    const double out = value(key).is_number() ? value(key).get<double>() : 0;
    return out >= 0 && out <= std::numeric_limits<unsigned>::max() ? static_cast<unsigned>(out) : 0;
  }

  const nlohmann::json& list(const char* key) const {
    static const nlohmann::json empty = nlohmann::json::array();
    const nlohmann::json& member = value(key);
    return member.is_array() ? member : empty;
  }

  std::vector<std::string> texts(const char* key) const {
    std::vector<std::string> out;
    for (const nlohmann::json& element : list(key))
      if (element.is_string()) out.push_back(element.get<std::string>());
    return out;
  }

 private:
  const nlohmann::json& object_;
};

BuildSource parse_build_source(const nlohmann::json& build_json) {
  const RecordFields source(RecordFields(build_json).value("source"));
  return {.kind = source.text("kind"),
          .path = source.text("path"),
          .base = source.optional_text("base"),
          .version = source.text("version"),
          .recorded = source.text("recorded")};
}

}  // namespace

BuildRecord parse_build_record(const nlohmann::json& build_json) {
  const RecordFields in(build_json);
  BuildRecord out;
  out.is_valid = build_json.is_object();
  out.flavour = in.optional_text("flavour");
  out.config_description = in.optional_text("config_description");
  out.hash = in.text("hash");
  out.release = in.text("release");
  out.memory_mib = in.number("memory_mib");
  out.is_binary = build_json.contains("binary");

  out.source = parse_build_source(build_json);
  out.has_source = in.value("source").is_object();

  out.series = in.optional_text("series");
  // A damaged entry stays in the list, so that a patched kernel is never taken for an unpatched one.
  for (const nlohmann::json& entry : in.list("patches")) {
    const RecordFields patch(entry);
    out.patches.push_back({patch.text("name"), patch.text("sha256"), patch.optional_text("origin")});
  }
  out.lists_patches = in.value("patches").is_array();
  out.parts = in.texts("parts");
  out.found_parts = in.texts("found_parts");
  out.lists_found_parts = in.value("found_parts").is_array();
  out.changed_files = in.texts("changed_files");
  out.not_built = in.texts("not_built");

  out.present_fixes = in.texts("present_fixes");
  out.without = in.texts("without");
  for (const nlohmann::json& entry : in.list("left_out_fixes"))
    out.left_out_fixes.push_back(RecordFields(entry).text("number"));

  for (const nlohmann::json& entry : in.list("modules")) {
    const RecordFields module_fields(entry);
    out.modules.push_back({module_fields.text("name"), module_fields.text("build_id")});
  }
  out.lists_modules = in.value("modules").is_array();
  out.has_deferred_modules = build_json.contains("deferred");
  out.all_modules = in.text("all_modules");
  out.disk_format = in.text("disk_format");

  out.root_disk = in.optional_text("root_disk");
  out.root_disk_hash = in.text("root_disk_hash");
  return out;
}

BuildRecord build_record_of(const KernelBuild& kernel) {
  return parse_build_record(kernel.info);
}

BuildSource build_source_of(const KernelBuild& kernel) {
  return parse_build_source(kernel.info);
}

BuildRecord read_build_record(const fs::path& kernel_dir) {
  return parse_build_record(try_parse_json(read_file_or_empty(kernel_dir / "build.json")));
}

nlohmann::json verbatim_patches_of(const nlohmann::json& build_json) {
  return build_json.contains("patches") ? build_json.at("patches") : nlohmann::json::array();
}

ImageRecord parse_image_record(const nlohmann::json& image_json) {
  const RecordFields in(image_json);
  ImageRecord out;
  out.hash = in.text("hash");
  out.release = in.text("release");
  out.base_checkpoints = in.value("base_checkpoints") == true;
  if (const nlohmann::json& packages = in.value("packages"); packages.is_object())
    for (const auto& package : packages.items())
      out.packages[package.key()] = package.value().is_string() ? package.value().get<std::string>() : "";
  return out;
}

ImageRecord image_record_of(const ImageBuild& image) {
  return parse_image_record(image.info);
}

ImageRecord read_image_record(const fs::path& image_dir) {
  return parse_image_record(try_parse_json(read_file_or_empty(image_dir / "image.json")));
}

}  // namespace o2lab
