// SPDX-License-Identifier: GPL-2.0-or-later
// With clang, the object file of this source has the functions of the precompiled header (CMakeLists.txt).
// They include unused ones that call functions which the libraries do not provide. Weak references let the
// linker accept that.

// GoogleTest's printers for char8_t. Debian builds the library for an older C++ standard.
asm(".weak _ZN7testing8internal7PrintToEPKDuPSo");
asm(".weak _ZN7testing8internal15PrintU8StringToERKNSt7__cxx1112basic_stringIDuSt11char_traitsIDuESaIDuEEEPSo");
// std::filesystem::path::_List::type(), which libstdc++ does not export.
asm(".weak _ZNSt10filesystem7__cxx114path5_List4typeENS1_5_TypeE");
