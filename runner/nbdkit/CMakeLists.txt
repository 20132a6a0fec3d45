# SPDX-License-Identifier: GPL-2.0-or-later
# The nbdkit filter for the disk paths. nbdkit loads the module from the directory of the o2lab program.
# This file is included before the sanitizers are enabled, because nbdkit is built without them.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
pkg_check_modules(NBDKIT REQUIRED IMPORTED_TARGET nbdkit)

add_library(o2lab_filter MODULE filter.cc control.cc gate.cc nudger.cc request_log.cc ../src/disk/disk_rule.cc ../src/disk/disk_rules.cc ../src/disk/write_cache.cc
                                ../src/base/clock.cc ../src/base/time/clock_stop.cc ../src/base/time/lab_clock.cc ../src/base/error.cc ../src/base/fd.cc
                                ../src/base/input_limits.cc)
# One translation unit reads the headers once. Its paths are relative, so that ccache can serve another checkout.
if(O2LAB_TOGETHER)
  get_target_property(sources o2lab_filter SOURCES)
  list(TRANSFORM sources REPLACE "(.+)" "#include \"\\1\"\n")
  list(JOIN sources "" text)
  file(CONFIGURE OUTPUT together.cc CONTENT "${text}")
  set_target_properties(o2lab_filter PROPERTIES SOURCES ${CMAKE_CURRENT_BINARY_DIR}/together.cc)
endif()
# A filter loads only into the nbdkit version that it was compiled for, so a new version must force a rebuild. Timestamps do not
# work, because updated headers may be older than the objects. NBDKIT_VERSION does not work, because it is cached.
execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --modversion nbdkit OUTPUT_VARIABLE version OUTPUT_STRIP_TRAILING_WHITESPACE)
target_compile_definitions(o2lab_filter PRIVATE O2LAB_FOR_NBDKIT=${version})
target_include_directories(o2lab_filter PRIVATE . ../src)
target_link_libraries(o2lab_filter PRIVATE PkgConfig::NBDKIT fmt::fmt Threads::Threads)
set_target_properties(
  o2lab_filter PROPERTIES PREFIX "" OUTPUT_NAME nbdkit-o2lab-filter LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}
                          CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
