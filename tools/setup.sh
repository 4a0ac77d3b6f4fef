# Functions of tools/test and tools/demo: install packages and configure build folders.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

debian=$(. /etc/os-release && echo "${VERSION_ID:-}")

# libboost-dev of Debian 12 is Boost 1.74, which is too old.
boost_package=libboost-dev
if [ "$debian" = 12 ]; then
  boost_package=libboost1.81-dev
fi

library_packages=(g++ meson ninja-build pkg-config "$boost_package" libcereal-dev
  libcli11-dev libspdlog-dev libsqlite3-dev libssl-dev libtomlplusplus-dev)
demo_packages=("${library_packages[@]}" libpq-dev libutf8proc-dev)
# Meson needs cmake to find doctest and rapidcheck, which have no pkg-config files.
test_packages=("${demo_packages[@]}" cmake doctest-dev etcd-server iproute2 librapidcheck-dev
  libbenchmark-dev nftables openssl pgbouncer postgresql python3-yaml)

# The Meson of Debian, also if another one comes first in PATH.
meson=/usr/bin/meson

# With these, ccache does not preprocess a file before it compiles it, and clones share objects that
# have debug information.
export CCACHE_DEPEND=yes CCACHE_NOHASHDIR=yes

# quietly COMMAND...: shows the output only if the command fails.
quietly() {
  local output status=0
  output=$("$@" 2>&1) || status=$?
  [ "$status" -eq 0 ] || echo "$output" >&2
  return "$status"
}

# with_short_progress COMMAND...: ninja prints a line for each file, except on a terminal. This
# leaves one line for each fifth of the build.
with_short_progress() {
  if [ -t 1 ]; then
    "$@"
    return
  fi
  local line fifths shown=0 started=$SECONDS
  "$@" 2>&1 | while IFS= read -r line; do
    if [[ $line =~ ^\[([0-9]+)/([0-9]+)\]\  ]]; then
      fifths=$((5 * BASH_REMATCH[1] / BASH_REMATCH[2]))
      if [ "$fifths" -ne "$shown" ] && [ "$fifths" -ne 0 ]; then
        echo "-- building: $((20 * fifths)) % after $((SECONDS - started)) s"
      fi
      shown=$fifths
    elif [[ $line != 'ninja: Entering directory'* ]]; then
      printf '%s\n' "$line"
    fi
  done
}

# build FOLDER [TARGET...]
build() {
  with_short_progress ninja -C "$@"
}

# install_missing PACKAGE...: needs root only if a package is missing.
install_missing() {
  local missing=() package
  for package in "$@"; do
    if [ "$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null)" != installed ]; then
      missing+=("$package")
    fi
  done
  if [ ${#missing[@]} -eq 0 ]; then
    return
  fi
  local as_root=()
  if [ "$(id -u)" -ne 0 ]; then
    if ! command -v sudo >/dev/null || ! sudo -v; then
      echo "Some packages are missing, and installing them takes root or sudo. As root:" >&2
      echo "apt-get install --no-install-recommends ${missing[*]}" >&2
      exit 2
    fi
    as_root=(sudo)
  fi
  echo "-- installing ${missing[*]}"
  quietly "${as_root[@]}" apt-get update -qq -o Acquire::Retries=3 || exit 2
  quietly "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
    apt-get install -y -qq -o Acquire::Retries=3 --no-install-recommends "${missing[@]}" || exit 2
}

# use_compiler COMPILER: for folders that are configured afterwards. Uses ccache if it is installed.
use_compiler() {
  export CXX=$1
  if command -v ccache >/dev/null; then
    CXX="ccache $1"
  fi
}

# configure BUILD OPTION...: configures a folder, again only if the options have changed.
configure() {
  local build=$1
  shift
  if [ ! -f "$build/build.ninja" ]; then
    rm -rf "$build"
    echo "-- configuring $build"
    quietly "$meson" setup "$build" "$root" "$@" || return
  elif [ "$(cat "$build/casty_options" 2>/dev/null)" != "$*" ]; then
    echo "-- configuring $build"
    quietly "$meson" setup --reconfigure "$build" "$root" "$@" || return
  fi
  echo "$*" >"$build/casty_options"
}
