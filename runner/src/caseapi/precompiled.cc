// SPDX-License-Identifier: GPL-2.0-or-later
// With clang, the object file of this source has the functions of the precompiled header (CMakeLists.txt).
