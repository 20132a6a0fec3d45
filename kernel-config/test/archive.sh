# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests the choice and download of Debian's packages with the real apt, against a mock of the archive and the snapshot archive on
# loopback. The mirror wants a password. Sourced by test.sh.

mock_snapshot=archive/debian-security/20260101T000000Z

# publish_package ARCHIVE SUITE PACKAGE VERSION: makes the files in $repo/deb the only package of the suite. If keep_packages is set,
# the suite keeps its other packages.
publish_package() {
  local archive=$repo/www/$1 list=main/binary-amd64/Packages
  mkdir -p "$repo/deb/DEBIAN" "$archive/dists/$2/${list%/*}"
  [[ -n ${keep_packages:-} ]] || rm -f "$archive"/*.deb
  printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: Ann\nDescription: mock\n' "$3" "$4" >"$repo/deb/DEBIAN/control"
  chmod 755 "$repo/deb/DEBIAN"
  dpkg-deb -Znone --root-owner-group -b "$repo/deb" "$archive/$3_$4.deb" >/dev/null
  (cd "$archive" && dpkg-scanpackages --multiversion . 2>/dev/null) >"$archive/dists/$2/$list"
  printf 'Codename: %s\nDate: Thu, 01 Jan 2015 00:00:00 UTC\nComponents: main\nArchitectures: amd64\nSHA256:\n %s %s %s\n' "$2" \
    "$(sha256sum <"$archive/dists/$2/$list" | cut -c1-64)" "$(stat -c %s "$archive/dists/$2/$list")" "$list" >"$archive/dists/$2/Release"
  # apt asks only for files that have changed since its last update, with a resolution of one second.
  mock_clock=$((mock_clock + 10))
  touch -d "@$mock_clock" "$archive/dists/$2/Release" "$archive/dists/$2/$list"
  rm -r "$repo/deb"
}

publish_kernel() { # ARCHIVE PACKAGE_VERSION [SUITE]
  mkdir -p "$repo/deb/usr/src"
  tar -cJf "$repo/deb/usr/src/linux-source-6.1.tar.xz" -C "$repo" --transform 's,^tree,linux-source-6.1,' tree
  publish_package "$1" "${3:-bookworm-security}" linux-source-6.1 "$2"
}

# Fails if the server exits, as it does when its port is taken.
wait_until_mock_listens() {
  local end=$((SECONDS + 20))
  until [[ $(ss -Hltnp) == *"pid=$mock_pid,"* ]]; do
    if ! kill -0 "$mock_pid" 2>/dev/null || ((SECONDS > end)); then return 1; fi
    sleep 0.02
  done
}

# Sets port and mock_pid.
start_mock_server() {
  for port in $(shuf -i 20000-32000 -n 20); do
    setpriv --pdeathsig KILL busybox httpd -f -p "127.0.0.1:$port" -h "$repo/www" -c "$repo/httpd.conf" &>/dev/null &
    mock_pid=$!
    if wait_until_mock_listens; then break; fi
  done
}

# Creates a repository whose host has the mock as its only mirror. Sets mock_pid, and mock_host to the variables for a command.
new_repo_with_mirror() { # NAME
  local port
  new_repo "$1"
  mock_clock=1500000000
  mkdir -p "$repo/images" "$repo/www" "$repo/apt/"{lists,auth.conf.d,apt.conf.d}
  cp "$here/../images/"{root,mmdebstrap}.sh "$repo/images/"
  # The mock has no signatures.
  sed 's/signed-by=[$]keys/trusted=yes/' "$here/../images/debian-sources.sh" >"$repo/images/debian-sources.sh"
  chmod +x "$repo/images/debian-sources.sh"
  echo '6.1 bookworm-security 6.1.1-1 20260101T000000Z' >"$repo/kernel-config/versions"
  printf '/%s:ann:secret\n' debian debian-security >"$repo/httpd.conf"
  start_mock_server
  echo "deb http://127.0.0.1:$port/debian bookworm main" >"$repo/apt/sources.list"
  echo "machine http://127.0.0.1:$port login ann password secret" >"$repo/apt/auth.conf.d/mirror.conf"
  printf 'Dir::Etc "%s";\nDir::State::Lists "%s/lists";\nDir::Cache "%s";\nAcquire::Retries "0";\n' "$repo/apt"{,,} >"$repo/apt/apt.conf"
  mock_host=(APT_CONFIG="$repo/apt/apt.conf" O2LAB_SNAPSHOT_URL="http://127.0.0.1:$port" no_proxy=127.0.0.1)
}

stop_mirror() {
  kill "$mock_pid"
  wait "$mock_pid" || true
}

build_from_mirror() { run KERNEL=lab KERNEL_SRC="$1" "${mock_host[@]}"; }

age_version_choices() { touch -d '1 year ago' "$repo"/cache/o2lab/kernel/debian/6.1*; }

expect_built_version() {
  expect_code 0
  expect_same 'the version' "$(jq -r .source.version "$repo/build/kernel/lab/build.json")" "$1"
}

test_archive_recorded_version_outlives_debians_update() {
  new_repo_with_mirror archive_update
  patch_line_twenty
  publish_kernel debian-security 6.1.1-1
  publish_kernel "$mock_snapshot" 6.1.1-1
  build_from_mirror 6.1
  expect_built_version 6.1.1-1
  expect_same 'the suites that were asked' "$(ls "$repo/cache/o2lab/apt")" bookworm-security
  expect_same "the host's package lists" "$(ls "$repo/apt/lists")" ''
  publish_kernel debian-security 6.1.2-1
  build_from_mirror 6.1@latest
  expect_built_version 6.1.2-1
  publish_kernel debian-security 6.1.3-1
  rm "$repo/cache/o2lab/kernel/debian/6.1@latest"
  build_from_mirror 6.1@6.1.2-1
  expect_built_version 6.1.2-1
  # First the choice is still cached, but not the source. Then nothing is.
  rm -r "$repo"/cache/o2lab/kernel/{debian/*.xz,src,work,lab-*}
  build_from_mirror 6.1
  expect_built_version 6.1.1-1
  rm -r "$repo/cache"
  build_from_mirror 6.1
  expect_built_version 6.1.1-1
  stop_mirror
  age_version_choices
  build_from_mirror 6.1
  expect_built_version 6.1.1-1
  build_from_mirror 6.1@latest
  expect_code 3
  expect_output 'Connection refused'
}

test_archive_of_another_release_is_only_a_temporary_substitute() {
  new_repo_with_mirror archive_substitute
  # The first line is the host's own on every Debian release.
  printf '6.1 %s\n' 'own-security 6.1.1-1' 'other-security 6.1.1-2' >"$repo/kernel-config/versions"
  publish_kernel debian-security 6.1.1-2 other-security
  build_from_mirror 6.1
  expect_built_version 6.1.1-2
  expect_output 'the recorded version 6.1.1-1 cannot be fetched'
  publish_kernel debian-security 6.1.1-1 own-security
  age_version_choices
  build_from_mirror 6.1
  expect_built_version 6.1.1-1
  expect_output "Debian's Linux 6.1.1-1 replaces 6.1.1-2"
  stop_mirror
}

test_archive_with_only_a_newer_version_names_the_patch() {
  new_repo_with_mirror archive_newer
  patch_line_twenty
  sed -i 's/line 20$/line 20 says more/' "$tree/fs/ocfs2/super.c"
  publish_kernel debian-security 6.1.3-1
  build_from_mirror 6.1
  expect_code 3
  expect_output 'the recorded version 6.1.1-1 cannot be fetched'
  expect_output '0001-twenty.patch does not apply to linux-source-6.1 6.1.3-1: fs/ocfs2/super.c hunk 1'
  expect_output 'use KERNEL=debian-6.1 for the unpatched kernel'
  sed -i 's/line 20 says more$/line 20/' "$tree/fs/ocfs2/super.c"
  publish_kernel "$mock_snapshot" 6.1.1-1
  build_from_mirror "$(grep -o 'KERNEL_SRC=[^ ]*' <<<"$out" | cut -d= -f2)"
  expect_built_version 6.1.1-1
  rm "$repo/apt/auth.conf.d/mirror.conf"
  build_from_mirror 6.1@latest
  expect_code 3
  expect_output "the mirror's password must be in"
  stop_mirror
}

test_archive_with_a_password_serves_the_image() {
  new_repo_with_mirror archive_image
  local place
  for place in debian-security/bookworm-security debian/bookworm-updates debian/bookworm; do
    mkdir -p "$repo/deb/usr/share/mock"
    publish_package "${place%/*}" "${place#*/}" mock 1
  done
  echo mock >"$repo/list"
  mkdir "$repo/root"
  code=0
  # A caller such as a nightly run leaves its locks open.
  out=$(env "${mock_host[@]}" "$repo/images/root.sh" "$repo/list" bookworm "$repo/root" 2>&1 3<&1 4<&1 5<&1 6<&1 7<&1 8<&1 9<&1) || code=$?
  expect_code 0
  expect_same 'the packages' "$(xargs <"$repo/root/packages.tsv")" 'mock 1'
  stop_mirror
}

# kbuild_package_among 'NAME VERSION'...: prints the build tools for 6.1.9-1 on a mirror with these packages.
kbuild_package_among() {
  LISTED=$(printf '%s\n' "$@") bash -c '
    . "$0"
    list_kernel_packages() { echo "$LISTED"; }
    die() { echo "exit $1"; }
    declare -A Source=([base]=6.1 [version]=6.1.9-1)
    kbuild_package Source' "$here/lib/packages.sh"
}

test_archive_build_tools_may_be_those_of_a_later_update() {
  expect_same 'the own tools' "$(kbuild_package_among linux-kbuild-6.1{,-dbgsym}' 6.1.'{9,10}-1)" linux-kbuild-6.1=6.1.9-1
  expect_same 'the newest tools' "$(kbuild_package_among 'linux-kbuild-6.1 6.1.'{10,8}-1)" linux-kbuild-6.1=6.1.10-1
  expect_same 'the result for tools of another name' "$(kbuild_package_among 'linux-kbuild-6.1.10 6.1.10-1')" 'exit 3'
}
