# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests Debian's binary kernels against the mock of archive.sh. Sourced by test.sh.

# shellcheck source=/dev/null
. "$here/testdata/fake_binary.sh"

add_snapshot_result() { # PATH JSON
  local file=$repo/www/mr/$1
  mkdir -p "${file%/*}"
  echo "$2" >>"$file.rows"
  echo "{\"result\": [$(paste -sd, "$file.rows")]}" >"$file"
}

# publish_in_snapshot PACKAGE VERSION: packs $repo/deb. Sets snapshot_file.
publish_in_snapshot() {
  pack_deb "$repo/deb" "$repo/new.deb"
  snapshot_file=$repo/www/file/$(sha1sum <"$repo/new.deb" | cut -c1-40)
  install -D "$repo/new.deb" "$snapshot_file"
  rm -r "$repo/deb"
  add_snapshot_result package/linux/index.html "{\"version\": \"$2\"}"
  add_snapshot_result "package/linux/$2/binpackages" "{\"name\": \"$1\", \"version\": \"$2\"}"
  add_snapshot_result "binary/$1/index.html" "{\"binary_version\": \"$2\"}"
  add_snapshot_result "binary/$1/$2/binfiles" "{\"architecture\": \"arm64\", \"hash\": \"0\"}, {\"architecture\": \"amd64\", \"hash\": \"${snapshot_file##*/}\"}"
}

expect_debian_binary() { # WANTED "PACKAGE_VERSION RELEASE"
  run KERNEL="debian-$1" KERNEL_SRC="$tree" SERIES=/missing "${mock_host[@]}"
  expect_code 0
  expect_same "the kernel $1" "$(jq -r 'select(.binary and .patches == []) | "\(.source.version) \(.release)"' "$repo/build/kernel/debian-$1/build.json")" "$2"
}

test_debian_binary_from_the_mirror() {
  new_repo_with_mirror binary_mirror
  cp -r "$here/stock" "$repo/kernel-config/"
  fake_installed_kernel "$repo/deb" 6.1.0-9-amd64
  publish_package debian-security bookworm-security linux-image-6.1.0-9-amd64 6.1.27-1
  expect_debian_binary 6.1.0-9-amd64 '6.1.27-1 6.1.0-9-amd64'
  expect_debian_binary 6.1.27 '6.1.27-1 6.1.0-9-amd64'
  run KERNEL=debian-6.1.2 "${mock_host[@]}"
  expect_code 2
  expect_output "6.1.2: no such kernel on Debian's mirror or in its snapshot archive"
  rm -r "$repo"/cache/o2lab/kernel/{packages,binary-*}
  expect_debian_binary 6.1.0-9-amd64 '6.1.27-1 6.1.0-9-amd64'
  stop_mirror
  expect_debian_binary 6.1.27 '6.1.27-1 6.1.0-9-amd64'
}

test_debian_binary_from_the_snapshot_archive() {
  new_repo_with_mirror binary_snapshot
  cp -r "$here/stock" "$repo/kernel-config/"
  local version=6.1.8-1~bpo11+1 release
  publish_kernel debian-security 6.1.1-1
  for release in 6.1.8+bpo-{rt-,}amd64; do
    publish_in_snapshot "linux-headers-$release" "$version"
    fake_installed_kernel "$repo/deb" "$release"
    mv "$repo/deb/lib" "$repo/"
    publish_in_snapshot "linux-binary-unsigned-$release" "$version"
    mkdir -p "$repo/deb/usr" && mv "$repo/lib" "$repo/deb/usr/"
    publish_in_snapshot "linux-modules-$release" "$version"
  done
  expect_debian_binary 6.1.8+bpo-rt-amd64 "$version 6.1.8+bpo-rt-amd64"
  echo >>"$snapshot_file"
  run KERNEL="debian-$version" "${mock_host[@]}"
  expect_code 3
  expect_output 'has a wrong checksum'
  truncate -s -1 "$snapshot_file"
  expect_debian_binary "$version" "$version 6.1.8+bpo-amd64"

  mkdir -p "$repo/deb/usr/src"
  tar -cJf "$repo/deb/usr/src/linux-source-6.1.tar.xz" -C "$repo" --transform 's,^tree,linux-source-6.1,' tree
  publish_in_snapshot linux-source-6.1 "$version"
  build_from_mirror "6.1@$version"
  expect_built_version "$version"
  build_from_mirror 6.1@6.1.9-1
  expect_code 3
  build_from_mirror "${out##*use KERNEL_SRC=}"
  expect_built_version 6.1.1-1

  echo '<html>Log in</html>' >"$repo/www/mr/package/linux/index.html"
  run KERNEL=debian-6.1.7 "${mock_host[@]}"
  expect_code 3
  expect_output 'the reply is not the expected JSON'
  stop_mirror
}
