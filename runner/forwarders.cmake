# SPDX-License-Identifier: GPL-2.0-or-later
# Generates a forwarding header in FORWARDERS for each old include path in moved_headers.
set(FORWARDERS ${CMAKE_BINARY_DIR}/compat)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS moved_headers)
file(STRINGS moved_headers moves REGEX "^[^#]")
foreach(move IN LISTS moves)
  string(REGEX MATCH "^([^ ]+) +([^ ]+)$" move "${move}")
  file(CONFIGURE OUTPUT ${FORWARDERS}/${CMAKE_MATCH_1}
       CONTENT "// Generated from runner/moved_headers.\n#pragma once\n#include \"${CMAKE_MATCH_2}\"\n")
endforeach()
# This directory is on the include path too, so that `#include "../../steps.h"` in the case of a bug finds the forwarder.
file(MAKE_DIRECTORY ${FORWARDERS}/cases/bugs)
