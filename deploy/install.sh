#!/bin/sh
# Installs lockctl, with completions for bash, zsh and fish, from the release packages.
#
#   sh install.sh [--from URL] [--prefix DIRECTORY] [PROGRAM...]
#
#   --from    Download the packages from this URL. The default is the directory that contains this script.
#   --prefix  Where to install. The default is /usr/local, or ~/.local if /usr/local/bin is not writable.
#   PROGRAM   lockctl (the default) or lockservice, the server that `lockctl serve` starts.
#
# Each file is verified against SHA256SUMS before it is installed.
set -eu

fail() {
  echo "install.sh: $1" >&2
  exit 1
}

from=$(dirname "$0")
prefix=/usr/local
[ -w /usr/local/bin ] || prefix=$HOME/.local
while [ $# -gt 0 ]; do
  case $1 in
    --from) from=${2:?} ;;
    --prefix) prefix=${2:?} ;;
    -*) fail "unknown option '$1'." ;;
    *) break ;;
  esac
  shift 2
done
[ $# -gt 0 ] || set -- lockctl
for program in "$@"; do
  case $program in
    lockctl | lockservice) ;;
    *) fail "'$program' is not lockctl or lockservice. Options come before the programs." ;;
  esac
done

case "$(uname -s) $(uname -m)" in
  "Linux x86_64") platform=linux-x64 ;;
  "Linux aarch64") platform=linux-arm64 ;;
  "Darwin x86_64") platform=osx-x64 ;;
  "Darwin arm64") platform=osx-arm64 ;;
  *) fail "there is no package for $(uname -s) $(uname -m). On Windows, unpack lockctl-win-x64.tar.gz into a folder on the PATH." ;;
esac

if [ "$(uname -s)" = Linux ]; then
  libc=$(getconf GNU_LIBC_VERSION 2> /dev/null) || libc="another C library, such as musl"
  case $libc in
    "glibc 2.3"[4-9]* | "glibc 2."[4-9][0-9]* | "glibc "[3-9].*) ;;
    *) fail "the programs need glibc 2.34 or later (Debian 12, Ubuntu 22.04, RHEL 9), and this system has $libc. Nothing was installed." ;;
  esac
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

get() {
  case $from in
    http://* | https://*) curl --fail --silent --show-error --location "$from/$1" --output "$work/$1" ;;
    *) cp "$from/$1" "$work/$1" ;;
  esac || fail "could not get $1 from $from."
}

is_intact() {
  cd "$work" && grep " $1\$" SHA256SUMS > wanted || return 1
  if command -v sha256sum > /dev/null; then sha256sum -c wanted; else shasum -a 256 -c wanted; fi > /dev/null 2>&1
}

completion() {
  mkdir -p "$(dirname "$2")"
  "$prefix/bin/lockctl" completion "$1" > "$2"
}

get SHA256SUMS
mkdir -p "$prefix/bin"
for program in "$@"; do
  file=$program-$platform.tar.gz
  get "$file"
  (is_intact "$file") || fail "$file is damaged: its checksum does not match SHA256SUMS. Download it again."
  mkdir -p "$work/$program" "$prefix/share/doc/$program"
  tar -C "$work/$program" -xozf "$work/$file"
  install -m 644 "$work/$program"/licenses/* "$prefix/share/doc/$program"
  if [ "$program" = lockservice ]; then
    # SQLite's library must stay beside the executable.
    mkdir -p "$prefix/lib/lockservice"
    install -m 755 "$work/lockservice/lockservice" "$work"/lockservice/*e_sqlite3.* "$prefix/lib/lockservice"
    ln -sf ../lib/lockservice/lockservice "$prefix/bin/lockservice"
  else
    install -m 755 "$work/lockctl/lockctl" "$prefix/bin"
    completion bash "$prefix/share/bash-completion/completions/lockctl"
    completion zsh "$prefix/share/zsh/site-functions/_lockctl"
    completion fish "$prefix/share/fish/vendor_completions.d/lockctl.fish"
  fi
  echo "$prefix/bin/$program"
done

case ":$PATH:" in
  *":$prefix/bin:"*) ;;
  *) echo "$prefix/bin is not on your PATH. Add it to run the program by name." >&2 ;;
esac
