# The compiler, tools and libraries for tools/demo and tools/test, without root or Debian:
#
#   micromamba create -y -n casty -f tools/environment.yml
#   micromamba run -n casty tools/demo
channels: [conda-forge, nodefaults]
dependencies:
  - binutils
  - gxx=14
  - meson
  - ninja
  - pkg-config
  # For the libraries, and the program casty.
  - cereal
  - cli11
  - libboost-headers
  - libpq
  - libsqlite
  - openssl
  - spdlog
  - tomlplusplus
  # For the ledger of the demo.
  - libutf8proc
  # For the tests.
  - benchmark
  - cmake
  - doctest
  - rapidcheck
