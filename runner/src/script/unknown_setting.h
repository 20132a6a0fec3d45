// SPDX-License-Identifier: GPL-2.0-or-later
// Recognises a comment in a script's header that has the form of a setting, with a misspelt or guessed key.
#pragma once

#include <string>

namespace o2lab {

/// Returns the cause and the remedy for a comment that sets nothing, or an empty string if the comment is
/// prose or pasted text. Less evidence is needed if the header has settings. `mark` starts a comment in the
/// user's file.
std::string unknown_setting_warning(const std::string& comment, bool has_settings, const std::string& mark);

}  // namespace o2lab
