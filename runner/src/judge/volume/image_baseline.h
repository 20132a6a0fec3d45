// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the audits from blaming the kernel for the state in which a user's image arrived.
#pragma once

#include <string>

#include "judge/audits/audit_table.h"

namespace o2lab {

/// Returns what fsck finds in the image of this volume, after a replay of its journals. The result is empty
/// for a volume that the lab has formatted.
VolumeCheckResult check_original_image(const AuditContext& context, int volume);

/// Returns the damage of the volume's image if that explains all of `damage`, and otherwise an empty string.
std::string matching_damage_of_image(const AuditContext& context, int volume, const std::string& damage);

/// Compares two values of VolumeCheckResult::orphans.
bool has_only_original_orphans(const std::string& orphans, const std::string& original);

/// Returns whether `original` has every kind of damage that `damage` has. Both are texts of check_volume().
/// The numbers are not compared, because they change when a damaged volume is used.
bool has_only_original_damage(const std::string& damage, const std::string& original);

/// Returns whether volume 0 comes from an image, and has more files or data than an audit can read in time.
bool is_image_too_large_to_read(const AuditContext& context);

}  // namespace o2lab
