# SPDX-License-Identifier: GPL-2.0-or-later
cmake_minimum_required(VERSION 4.4)
project(o2lab LANGUAGES C CXX)
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} is not GCC 16 or later: set CXX to the g++ of that version")
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# No source uses modules, and the scan for them would preprocess each file once more.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

# The program waits for nodes most of the time: what is busy meanwhile is optimized below, the rest is compiled in half the time.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O0 -g1 -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")
option(O2LAB_SANITIZE "AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(O2LAB_PCH "Precompile the headers that take longest (nlohmann/json, fmt, GoogleTest); off for tools that cannot read them, such as clang-tidy" ON)
option(O2LAB_TOGETHER "Compile the files of a folder as one; off for tools that look at single files" ON)
set(O2LAB_UNIT_DIRS "" CACHE STRING "Directories of src/ that are compiled file by file, and whose tests make up o2lab_unit")
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion $<$<COMPILE_LANGUAGE:CXX>:-Wnon-virtual-dtor>
                    $<$<COMPILE_LANGUAGE:CXX>:-Woverloaded-virtual>)
# A later GCC may warn of more, which must not keep its user from building.
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 17)
  add_compile_options(-Werror)
endif()
add_subdirectory(nbdkit)
add_subdirectory(qemu-clock)
# GNU ld takes several times as long, which every edit would pay for.
find_program(LLD ld.lld)
if(LLD)
  set(CMAKE_LINKER_TYPE LLD)
endif()
if(O2LAB_SANITIZE)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
endif()

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
find_package(GTest REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(CLI11 REQUIRED)
pkg_check_modules(LIBS REQUIRED IMPORTED_TARGET libvirt libvirt-qemu libssh pugixml sqlite3 tomlplusplus
                  libarchive libcrypto libdw)

cmake_path(GET CMAKE_SOURCE_DIR PARENT_PATH CHECKOUT)
file(GLOB_RECURSE SOURCES CONFIGURE_DEPENDS src/*.cc)
set(TESTS ${SOURCES})
list(FILTER TESTS INCLUDE REGEX "_test\\.cc$")
list(FILTER SOURCES EXCLUDE REGEX "(_test|/main)\\.cc$")
file(GLOB_RECURSE CASES CONFIGURE_DEPENDS ${CHECKOUT}/cases/*.cc)
list(JOIN O2LAB_UNIT_DIRS "|" unit_dirs)
set(IN_UNIT_DIRS "runner/src/(${unit_dirs})/")
set(UNIT_TESTS ${TESTS})
list(FILTER UNIT_TESTS INCLUDE REGEX ${IN_UNIT_DIRS})
list(FILTER TESTS EXCLUDE REGEX ${IN_UNIT_DIRS})

set(O2LAB_PACKAGES "" CACHE STRING "Debian packages that a lab needs to run, for the bundles it leaves")
set_source_files_properties(src/worker/bundle_script.cc PROPERTIES COMPILE_DEFINITIONS "O2LAB_PACKAGES=\"${O2LAB_PACKAGES}\"")
# Only where it is used: an absolute path on the command line keeps ccache from serving another checkout.
set_source_files_properties(
  src/caseapi/topology_file_test.cc src/console/kernel_report_test.cc src/caseapi/case_spec_test.cc src/report/formats/console_summary_test.cc src/report/formats/ktap_test.cc
  src/cli/released_files_test.cc src/model/recorded_steps_test.cc
  PROPERTIES COMPILE_DEFINITIONS O2LAB_TESTDATA="${CMAKE_SOURCE_DIR}/testdata")

# CLI11 is compiled once, and not again with each change of a command.
set_source_files_properties(src/cli/args.cc PROPERTIES COMPILE_DEFINITIONS O2LAB_ALONE)

# Every translation unit costs seconds for its headers, so each directory is compiled as one unit of up to 40 files, and small
# directories share a unit. CMake's UNITY_BUILD writes absolute paths, which keep ccache from serving another checkout.
# A file with its own definitions or options is compiled alone. So is a file at the top of cases/, where users write theirs.
# Each test file and case file has a namespace of its own, so that its names do not collide with others in the unit.
function(o2lab_together list)
  set(alone "")
  set(units "")
  foreach(source IN LISTS ${list})
    get_source_file_property(definitions ${source} COMPILE_DEFINITIONS)
    get_source_file_property(options ${source} COMPILE_OPTIONS)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${CHECKOUT} OUTPUT_VARIABLE path)
    if(NOT O2LAB_TOGETHER OR definitions OR options OR path MATCHES "^cases/[^/]+$" OR path MATCHES ${IN_UNIT_DIRS})
      list(APPEND alone ${source})
      continue()
    endif()
    string(REGEX REPLACE "^runner/src/([^/]+)/.*" "\\1" folder ${path})
    if(path MATCHES "^cases/bugs/")
      set(folder bugs)
    elseif(path MATCHES "^runner/mutants/")
      set(folder mutants)
    elseif(path MATCHES "^cases/")
      set(folder cases)
    elseif(folder MATCHES "^(kernel|stack|storage|workload)$")
      set(folder cluster)
    elseif(folder MATCHES "^(bash|reproducer|script)$")
      set(folder run)
    elseif(path MATCHES "^runner/src/commands/(nightly|run|try)/")
      set(folder command_${CMAKE_MATCH_1})
    elseif(folder STREQUAL "bugs")
      set(folder stats)
    endif()
    list(APPEND in_${folder} ${source})
    list(LENGTH in_${folder} count)
    math(EXPR number "(${count} + 39) / 40")
    set(unit ${list}_${folder}_${number})
    list(APPEND units ${unit})
    string(APPEND text_${unit} "#include \"${path}\"\n")
  endforeach()
  list(REMOVE_DUPLICATES units)
  foreach(unit IN LISTS units)
    file(CONFIGURE OUTPUT together/${unit}.cc CONTENT "${text_${unit}}")
  endforeach()
  list(TRANSFORM units REPLACE "(.+)" "${CMAKE_BINARY_DIR}/together/\\1.cc")
  set(${list} ${units} ${alone} PARENT_SCOPE)
endfunction()
# What goes by frame, disk request, console line or simulated event: optimized.
set(BUSY ${SOURCES})
list(FILTER BUSY INCLUDE REGEX "/src/(base|net|disk|console|triage|model)/")
list(REMOVE_ITEM SOURCES ${BUSY})
o2lab_together(BUSY)
o2lab_together(SOURCES)
o2lab_together(TESTS)
o2lab_together(CASES)

add_library(o2lab_busy OBJECT ${BUSY})
target_compile_options(o2lab_busy PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
target_include_directories(o2lab_busy PRIVATE src ${CHECKOUT})
target_link_libraries(o2lab_busy PRIVATE fmt::fmt nlohmann_json::nlohmann_json PkgConfig::LIBS Threads::Threads)

include(forwarders.cmake)
include(commit.cmake)
add_library(o2lab_core OBJECT ${SOURCES})
target_sources(o2lab_core INTERFACE $<TARGET_OBJECTS:o2lab_busy> $<TARGET_OBJECTS:o2lab_commit>)
target_include_directories(o2lab_core PUBLIC src ${CHECKOUT} ${CHECKOUT}/cases ${FORWARDERS} ${FORWARDERS}/cases/bugs)
target_link_libraries(o2lab_core PUBLIC fmt::fmt nlohmann_json::nlohmann_json CLI11::CLI11 PkgConfig::LIBS GTest::gtest
                                        Threads::Threads)

add_executable(o2lab src/main.cc ${CASES})
target_link_libraries(o2lab PRIVATE o2lab_core)
# All symbols are exported, because users' cases are loaded into the program (src/caseapi/case_library.h).
# Not ENABLE_EXPORTS: its definition would keep ccache from serving what was compiled without it.
target_link_options(o2lab PRIVATE -rdynamic)
add_dependencies(o2lab o2lab_filter o2lab_qemu_clock)

add_executable(o2lab_test ${TESTS})
target_link_libraries(o2lab_test PRIVATE o2lab_core GTest::gmock GTest::gtest_main)
add_dependencies(o2lab_test o2lab_filter o2lab_qemu_clock o2work)

# The mutation tool (lab/docs/dev/mutation.md).
file(GLOB MUTANTS CONFIGURE_DEPENDS mutants/*.cc)
o2lab_together(MUTANTS)
add_executable(o2mutants EXCLUDE_FROM_ALL ${MUTANTS})
target_link_libraries(o2mutants PRIVATE o2lab_core)

# `make unit DIR=…`: a program with only the tests of these directories.
if(UNIT_TESTS)
  add_library(o2lab_unit_tests OBJECT ${UNIT_TESTS})
  target_link_libraries(o2lab_unit_tests PUBLIC GTest::gmock GTest::gtest_main PRIVATE o2lab_core)
  target_link_libraries(o2lab_test PRIVATE o2lab_unit_tests)
  add_executable(o2lab_unit EXCLUDE_FROM_ALL)
  target_link_libraries(o2lab_unit PRIVATE o2lab_core o2lab_unit_tests)
  add_dependencies(o2lab_unit o2lab_filter o2lab_qemu_clock o2work)
endif()

# The tests of the fuzzer run its executor on the file system of the host.
file(GLOB WORKLOAD CONFIGURE_DEPENDS ${CHECKOUT}/images/workload/*.c)
list(FILTER WORKLOAD EXCLUDE REGEX "_test\\.c$")
add_executable(o2work EXCLUDE_FROM_ALL ${WORKLOAD})
target_compile_definitions(o2work PRIVATE _GNU_SOURCE)
target_compile_options(o2work PRIVATE -Wno-pedantic)
target_link_libraries(o2work PRIVATE Threads::Threads)

# Most of the time of a cold build goes into reading these headers; every file that is not a test of its own uses most of them.
if(O2LAB_PCH)
  include(pch.cmake)
  checked_precompile_headers(o2lab_busy <base/precompiled.h>)
  checked_precompile_headers(o2lab_core <base/precompiled.h> <gtest/gtest.h>)
  target_precompile_headers(o2lab_test REUSE_FROM o2lab_core)
  target_precompile_headers(o2lab REUSE_FROM o2lab_core)
  target_precompile_headers(o2mutants REUSE_FROM o2lab_core)
  if(UNIT_TESTS)
    target_precompile_headers(o2lab_unit_tests REUSE_FROM o2lab_core)
  endif()
endif()

# An installed program: PREFIX/bin/o2lab, a link to lib/o2lab/o2lab, and what it reads in share/o2lab (src/base/files/installed.h).
include(install.cmake)
include(releases.cmake)
