// SPDX-License-Identifier: GPL-2.0-or-later
// Detects that a command on a node has called a program that the node lacks. The exit status does not show
// that for `rsync …; sync`, and dash has no hook for it, so the command's output is searched for the shell's
// message.
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "bash/script_syntax.h"

namespace o2lab {

/// The exit status of a shell for a command that it cannot find.
inline constexpr int kExitCodeNotFound = 127;

/// Returns "NAME: not found", with the remedy.
std::string missing_program_text(const std::string& name);
/// Returns whether `message` is about a program on the volume, which the file system may have lost.
bool is_missing_from_volume(const std::string& message, const std::string& command);

/// Returns shell code to put before a command that hides its errors or leaves jobs behind, and otherwise an
/// empty string. The code prints the shell's message for each missing program that the command will certainly
/// call.
std::string missing_program_check(const std::string& command);

/// Returns whether a line of a script, such as `node1 'rsync …'`, calls the program on a node.
bool script_line_calls(const ScriptPipeline& line, const std::string& program);

class MissingProgramScanner {
 public:
  struct Program {
    std::string name;
    bool is_handled = false;  ///< the command tests the failure, as in `rsync … || cp …`
  };

  /// Takes the next bytes of stdout or stderr.
  void add_output(std::string_view bytes, bool is_error);
  /// `input` is the start of the command's stdin, which may be a script for a shell.
  std::vector<Program> missing_programs(const std::string& command, const std::string& input) const;

 private:
  struct Message {
    std::string caller;  ///< the shell, script or wrapper that printed the message
    bool is_error = false;
  };
  void add_line(const std::string& line, bool is_error);

  std::array<std::string, 2> partial_lines_;
  std::map<std::string, Message> messages_by_program_;
};

}  // namespace o2lab
