# SPDX-License-Identifier: GPL-2.0-or-later
# checked_precompile_headers(TARGET HEADER...): target_precompile_headers(), with a precompiled header that is rebuilt when the contents
# of a file in it change. Packages install headers with old modification times, which ninja takes for unchanged, and GCC would then use
# the old text.
function(checked_precompile_headers target)
  target_precompile_headers(${target} PRIVATE ${ARGN})
  set(folder ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir)
  # A precompiled header differs with each build, so ccache hashes this file in its place (CCACHE_PCH_EXTSUM).
  set(sum ${folder}/cmake_pch.hxx.gch.sum)
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
  set(includes $<TARGET_PROPERTY:${target},INCLUDE_DIRECTORIES>)
  # With -O1, glibc includes some more headers.
  add_custom_target(${target}_pch_checksum
    COMMAND ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/pch_checksum.sh ${sum} "${CMAKE_CXX_COMPILER_VERSION} ${CMAKE_BUILD_TYPE}" ${folder}/cmake_pch.hxx
            ${CMAKE_CXX_COMPILER} -std=c++${CMAKE_CXX_STANDARD} ${flags} -O1 "$<$<BOOL:${includes}>:-I$<JOIN:${includes},;-I>>"
    BYPRODUCTS ${sum} COMMENT "Checking the precompiled header of ${target}" COMMAND_EXPAND_LISTS VERBATIM)
  add_dependencies(${target} ${target}_pch_checksum)
  set_property(SOURCE ${folder}/cmake_pch.hxx.cxx APPEND PROPERTY OBJECT_DEPENDS ${sum})
endfunction()
