# Functions of tools/test, tools/demo and tools/install: install packages and configure build folders.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

# macOS has bash 3.2. Before 4.4, bash takes an empty array for an unset variable.
if [ $((100 * BASH_VERSINFO[0] + BASH_VERSINFO[1])) -lt 404 ]; then
  set +u
fi

debian=$([ ! -f /etc/os-release ] || (. /etc/os-release && echo "${VERSION_ID:-}"))

# The folder of an active conda environment with build tools, as tools/environment.yml describes one.
environment=
if [ -n "${CONDA_PREFIX:-}" ] && [ -x "$CONDA_PREFIX/bin/meson" ]; then
  environment=$CONDA_PREFIX
  # Otherwise Meson takes the Boost of the system.
  export BOOST_ROOT=${BOOST_ROOT:-$environment}
  PKG_CONFIG_PATH=$environment/lib/pkgconfig:$environment/share/pkgconfig${PKG_CONFIG_PATH:+:$PKG_CONFIG_PATH}
  export PKG_CONFIG_PATH
  # micromamba writes the path of its option -p into the compiler's settings as it was typed.
  if grep -qs '^prefix=[^/$]' "$environment/lib/pkgconfig/sqlite3.pc"; then
    echo "The environment $environment was created with a relative path, so its compiler finds no" \
      'headers. Create it again with `-n casty`, or with an absolute path.' >&2
    exit 2
  fi
fi

uses_apt=false
if [ -z "$environment" ] && command -v apt-get >/dev/null && command -v dpkg-query >/dev/null; then
  uses_apt=true
fi

uses_homebrew=false
if [ -z "$environment" ] && [ "$(uname -s)" = Darwin ]; then
  uses_homebrew=true
  if homebrew=$(brew --prefix 2>/dev/null); then
    # Apple's compiler does not search Homebrew's folders, and Homebrew keeps some packages apart.
    export BOOST_ROOT=${BOOST_ROOT:-$homebrew}
    export CPLUS_INCLUDE_PATH=$homebrew/include${CPLUS_INCLUDE_PATH:+:$CPLUS_INCLUDE_PATH}
    for package in libpq openssl@3 sqlite; do
      PKG_CONFIG_PATH=$homebrew/opt/$package/lib/pkgconfig${PKG_CONFIG_PATH:+:$PKG_CONFIG_PATH}
    done
    export PKG_CONFIG_PATH
  fi
fi

# libboost-dev of Debian 12 is Boost 1.74, which is too old.
boost_package=libboost-dev
if [ "$debian" = 12 ]; then
  boost_package=libboost1.81-dev
fi

library_packages=(g++ meson ninja-build pkg-config "$boost_package" libcereal-dev
  libcli11-dev libspdlog-dev libsqlite3-dev libssl-dev libtomlplusplus-dev)
demo_packages=("${library_packages[@]}" libpq-dev libutf8proc-dev)
# Meson needs cmake to find doctest and rapidcheck, which have no pkg-config files.
unit_test_packages=("${demo_packages[@]}" cmake doctest-dev librapidcheck-dev openssl)
test_packages=("${unit_test_packages[@]}" curl etcd-server iproute2 libbenchmark-dev nftables
  pgbouncer postgresql python3-jsonschema python3-yaml)
browser_packages=(chromium chromium-driver fonts-inter python3-selenium)
web_packages=("${browser_packages[@]}" libjackson2-databind-java nginx-light python3-requests)
lint_packages=(clang-19 clang-22 clang-format-19 clang-tidy-22 flake8 git mypy shellcheck)

meson=meson
# The packages that `install_missing` was not allowed to install.
uninstalled=()

# With these, ccache does not preprocess a file before it compiles it, clones share objects that have
# debug information, and it keeps precompiled headers.
export CCACHE_DEPEND=yes CCACHE_NOHASHDIR=yes CCACHE_SLOPPINESS=pch_defines,time_macros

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

# homebrew_name PACKAGE: prints nothing for a package of Debian that a Mac does without.
homebrew_name() {
  case $1 in
    cmake | meson) echo "$1" ;;
    doctest-dev) echo doctest ;;
    libboost*) echo boost ;;
    libcereal-dev) echo cereal ;;
    libcli11-dev) echo cli11 ;;
    libpq-dev) echo libpq ;;
    libspdlog-dev) echo spdlog ;;
    libsqlite3-dev) echo sqlite ;;
    libssl-dev) echo openssl@3 ;;
    libtomlplusplus-dev) echo tomlplusplus ;;
    libutf8proc-dev) echo utf8proc ;;
    ninja-build) echo ninja ;;
    pkg-config) echo pkgconf ;;
  esac
}

# require_from_homebrew PACKAGE...: takes the names of Debian, and exits if a package is missing.
require_from_homebrew() {
  local installed missing=() package name
  installed=$(brew list --formula -1 2>/dev/null || true)
  for package in "$@"; do
    name=$(homebrew_name "$package")
    if [ -n "$name" ] && ! grep -qxF "$name" <<<"$installed"; then
      missing+=("$name")
    fi
  done
  if [ ${#missing[@]} -ne 0 ]; then
    echo 'These packages are missing. Homebrew (https://brew.sh) can install them:' >&2
    echo "  brew install ${missing[*]}" >&2
    exit 2
  fi
}

# install_missing PACKAGE...: installs packages of Debian, as root or through sudo. Without apt or
# without that right, it installs nothing: the dependencies may be there anyway, and Meson decides.
# On a Mac, it names the missing packages.
install_missing() {
  if $uses_homebrew; then
    require_from_homebrew "$@"
    return
  fi
  $uses_apt || return 0
  local missing=() package
  for package in "$@"; do
    if [ "$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null)" != installed ]; then
      missing+=("$package")
    fi
  done
  local as_root=()
  if [ ${#missing[@]} -ne 0 ] && [ "$(id -u)" -ne 0 ]; then
    as_root=(sudo)
    if ! command -v sudo >/dev/null || ! sudo -v; then
      echo "-- not installed, because that takes root or sudo: ${missing[*]}"
      uninstalled+=("${missing[@]}")
      missing=()
    fi
  fi
  if [ ${#missing[@]} -ne 0 ]; then
    echo "-- installing ${missing[*]}"
    if ! quietly "${as_root[@]}" apt-get update -qq -o Acquire::Retries=3 ||
      ! quietly "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
        apt-get install -y -qq -o Acquire::Retries=3 --no-install-recommends "${missing[@]}"; then
      uninstalled+=("${missing[@]}")
      end_for_lack 'apt-get has failed.'
    fi
  fi
  # The Meson of Debian, also if another one comes first in PATH.
  if [ -x /usr/bin/meson ]; then
    meson=/usr/bin/meson
  fi
}

# end_for_lack PROBLEM: shows the ways to get the compiler and the dependencies, and exits.
end_for_lack() {
  {
    echo "$1"
    if [ ${#uninstalled[@]} -ne 0 ]; then
      echo 'As root, you can install the missing packages:'
      echo "  apt-get install --no-install-recommends ${uninstalled[*]}"
    fi
    if [ -z "$environment" ]; then
      echo 'Without root, micromamba or conda can get the compiler and all dependencies:'
      echo '  micromamba create -y -n casty -f tools/environment.yml'
      echo "  micromamba run -n casty tools/$(basename "$0")"
    fi
  } >&2
  exit 2
}

# use_compiler COMPILER: for folders that are configured afterwards. Uses ccache if it is installed.
use_compiler() {
  export CXX=$1
  if [[ $CXX != *ccache* ]] && command -v ccache >/dev/null; then
    CXX="ccache $1"
  fi
}

# Meson defines some targets and tests only if it finds these, and does not search again by itself.
optional_dependencies() {
  command -v etcd pg_ctl /usr/lib/postgresql/*/bin/pg_ctl || true
  local module
  for module in benchmark libpq libssl libutf8proc; do
    ! pkg-config --exists "$module" || echo "$module"
  done
}

# configure BUILD OPTION...: configures a folder, again only if the options or the optional
# dependencies have changed. It starts anew if the compiler or the environment has changed, because
# Meson keeps the first ones.
configure() {
  local build=$1 again=() program lacking=() output
  shift
  for program in "$meson" ninja pkg-config "$(cut -d' ' -f1 <<<"${CXX#ccache }")"; do
    command -v "$program" >/dev/null || lacking+=("$program")
  done
  [ ${#lacking[@]} -eq 0 ] || end_for_lack "These programs are missing: ${lacking[*]}. casty needs\
 g++ 12 or clang 19, Meson 1.0.1, or later versions of them, and Ninja and pkg-config."
  if ! is_configured "$build"; then
    rm -rf "$build"
  elif [ "$(cat "$build/casty_options" 2>/dev/null)" != "$*" ] ||
    [ "$(cat "$build/casty_found" 2>/dev/null)" != "$(optional_dependencies)" ]; then
    again=(--reconfigure)
  else
    return 0
  fi
  echo "-- configuring $build"
  if ! output=$("$meson" setup "${again[@]}" "$build" "$root" "$@" 2>&1); then
    # A dependency that is missing gives one error. Other failures need their context.
    end_for_lack "$(grep -o 'casty needs .*' <<<"$output" | tail -n 1 || echo "$output")"
  fi
  # After --reconfigure, Ninja runs Meson once more, and would print all of its output.
  [ ${#again[@]} -eq 0 ] || quietly ninja -C "$build" build.ninja
  echo "$*" >"$build/casty_options"
  optional_dependencies >"$build/casty_found"
  toolchain >"$build/casty_toolchain"
}

toolchain() {
  echo "${CXX#ccache } $environment"
}

# is_configured BUILD: for the present compiler and environment.
is_configured() {
  [ -f "$1/build.ninja" ] && [ "$(cat "$1/casty_toolchain" 2>/dev/null || toolchain)" = "$(toolchain)" ]
}

# configure_release [OPTION...]: build/release without tests, unless tools/test has configured it.
configure_release() {
  use_compiler "${CXX:-g++}"
  is_configured build/release || configure build/release -Ddebug=false -Doptimization=2 \
    -Db_ndebug=true -Dexamples=enabled -Dtests=disabled -Dbench=disabled "$@"
}
