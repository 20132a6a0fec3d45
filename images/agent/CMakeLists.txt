# SPDX-License-Identifier: GPL-2.0-or-later
# Builds the membership agent o2member and, with O2MEMBER_TESTS, its unit tests.
cmake_minimum_required(VERSION 4.4)
project(o2member LANGUAGES CXX)
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} is not GCC 16 or later: set CXX to the g++ of that version")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# No source uses modules, and the scan for them would preprocess each file once more.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1")
option(O2MEMBER_TESTS "Build the unit tests" OFF)
option(O2MEMBER_SANITIZE "AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wnon-virtual-dtor -Woverloaded-virtual)
# A later GCC may have new warnings, which must not break the build.
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 17)
  add_compile_options(-Werror)
endif()
if(O2MEMBER_SANITIZE)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=address,undefined)
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(COROSYNC REQUIRED IMPORTED_TARGET libcmap libcpg libquorum libcorosync_common)
# pugixml and the C++ library are linked statically, so that a node needs only corosync's libraries.
find_library(PUGIXML libpugixml.a REQUIRED)

file(GLOB SOURCES CONFIGURE_DEPENDS src/*.cc)
set(TESTS ${SOURCES})
list(FILTER TESTS INCLUDE REGEX "_test\\.cc$")
list(FILTER SOURCES EXCLUDE REGEX "(_test|/main)\\.cc$")
add_library(o2member_core STATIC ${SOURCES})
# A unity build is faster, because parsing the standard headers takes most of the compile time.
set_target_properties(o2member_core PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_include_directories(o2member_core PUBLIC src .)
target_link_libraries(o2member_core PUBLIC PkgConfig::COROSYNC ${PUGIXML})

add_executable(o2member src/main.cc)
target_link_libraries(o2member PRIVATE o2member_core)
if(NOT O2MEMBER_SANITIZE)
  target_link_options(o2member PRIVATE -static-libstdc++ -static-libgcc)
endif()

if(O2MEMBER_TESTS)
  find_package(GTest REQUIRED)
  add_executable(o2member_test ${TESTS} test/fake_crm.cc test/fake_host.cc test/simulated_cluster.cc)
  target_link_libraries(o2member_test PRIVATE o2member_core GTest::gmock GTest::gtest_main)
  # Every test includes these headers, and parsing them takes most of the compile time.
  include(../../runner/pch.cmake)
  checked_precompile_headers(o2member_test <filesystem> <gmock/gmock.h> <gtest/gtest.h>)
endif()
