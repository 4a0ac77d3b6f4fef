#!/bin/sh
# Installs those shared libraries of a subproject that were built, because the project links them.
# Meson cannot do this: it builds each library that it installs. `meson install` runs this script
# once for each tag.
#
# usage: install_linked.sh runtime|devel LIBDIR SOVERSION LIBRARY...
set -eu

tag=$1
soversion=$3
case $2 in
  /*) libdir=${DESTDIR:-}$2 ;;
  *) libdir=$MESON_INSTALL_DESTDIR_PREFIX/$2 ;;
esac
shift 3

for library; do
  file=${library##*/}
  name=${file%%.so*}
  if [ ! -f "$library" ]; then
    # Meson has installed all files for pkg-config. None may promise an absent library.
    if [ "$tag" = devel ] && [ ! -f "$libdir/$file" ]; then
      rm -f "$libdir/pkgconfig/${name#lib}.pc"
    fi
  elif [ "$tag" = runtime ]; then
    [ -n "${MESON_INSTALL_QUIET:-}" ] || echo "Installing $file to $libdir"
    install -D -m 755 "$library" "$libdir/$file"
    ln -sf "$file" "$libdir/$name.so.$soversion"
  else
    mkdir -p "$libdir"
    ln -sf "$name.so.$soversion" "$libdir/$name.so"
  fi
done
