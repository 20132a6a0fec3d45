# SPDX-License-Identifier: GPL-2.0-or-later
# The object library o2lab_commit, which defines kCommit of src/base/version.h. Every build runs this file again as a script,
# which rewrites the source only if the commit has changed.
if(NOT CMAKE_SCRIPT_MODE_FILE)
  add_custom_target(o2lab_commit_source COMMAND ${CMAKE_COMMAND} -DCHECKOUT=${CHECKOUT} -P ${CMAKE_CURRENT_LIST_FILE}
                    BYPRODUCTS commit.cc COMMENT "Checking the commit" VERBATIM)
  add_library(o2lab_commit OBJECT ${CMAKE_CURRENT_BINARY_DIR}/commit.cc)
  return()
endif()

# Without --git-dir, a copy of the source inside a kernel tree would get the commit of that tree.
execute_process(COMMAND git --git-dir=.git describe --always --dirty --abbrev=12 --exclude=*
                WORKING_DIRECTORY ${CHECKOUT} OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(commit STREQUAL "")
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT commit.cc CONTENT "namespace o2lab {\nextern const char* const kCommit = \"${commit}\";\n}\n")
