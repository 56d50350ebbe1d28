#!/usr/bin/env bash
# Makes what people install:
#
#   deploy/package.sh [--here] [--to FOLDER] [PART...]
#
#   --here  makes programs for this machine's platform only.
#   --to    where to. Default: artifacts/packages.
#   PART    lockctl, lockservice, python, typescript, dotnet or go. Default: all, and then nothing else is left in the folder.
#
# lockctl and lockservice, which is the service, are one file for each platform. They need nothing on a machine, and are made on any machine for all platforms:
# the .NET SDK gets what it puts into them from NuGet. lockctl for this machine's platform is native if there is a C compiler, so it is smaller and starts at once.
#
# What cannot be made is named with the reason. The rest is made, and the exit code is 1.
set -uo pipefail

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
source "$repository/deploy/prerequisites.sh"
packages=$repository/artifacts/packages
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$repository/Directory.Build.props")
status=0

case "$(uname -s) $(uname -m)" in
  "Linux x86_64") here=linux-x64 ;;
  "Linux aarch64") here=linux-arm64 ;;
  "Darwin x86_64") here=osx-x64 ;;
  "Darwin arm64") here=osx-arm64 ;;
  *) here=win-x64 ;;
esac

# Its own first: that one makes the completions.
platforms=("$here")
for platform in linux-x64 linux-arm64 osx-x64 osx-arm64 win-x64; do
  [[ $platform == "$here" ]] || platforms+=("$platform")
done

while [[ ${1:-} == --* ]]; do
  case $1 in
    --here) platforms=("$here") ;;
    --to)
      mkdir -p "$2" && packages=$(cd "$2" && pwd) || exit 2
      shift
      ;;
    *)
      echo "Usage: deploy/package.sh [--here] [--to FOLDER] [lockctl|lockservice|python|typescript|dotnet|go]..." >&2
      exit 2
      ;;
  esac
  shift
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# attempt TITLE COMMAND...: says what became of it. Of a failure that is what the tools call an error, or their last words.
attempt() {
  local title=$1
  shift
  if "$@" > "$work/log" 2>&1; then
    echo "$title: made"
  else
    echo "$title: NOT made"
    { grep -wE 'error|Missing|Cannot' "$work/log" || tail -n 5 "$work/log"; } | sort -u | head -n 5 | sed 's/^ */  /'
    status=1
  fi
}

# publish PROJECT BUILT PROGRAM PLATFORM OPTION...: BUILT is what the project calls its program.
publish() {
  local project=$1 built=$2 program=$3 platform=$4 suffix=
  shift 4
  [[ $platform != win-* ]] || suffix=.exe
  rm -rf "$work/program"
  dotnet publish "$repository/src/$project" --configuration Release --runtime "$platform" --output "$work/program" --nologo --verbosity quiet -nodeReuse:false "$@" \
    && mv "$work/program/$built$suffix" "$packages/$program-$platform$suffix"
}

has_compiler() { command -v clang > /dev/null || command -v gcc > /dev/null; }

lockctl() {
  local platform=$1
  if [[ $platform == "$here" ]] && has_compiler; then
    publish LockService.Cli lockctl lockctl "$platform"
  else
    publish LockService.Cli lockctl lockctl "$platform" -p:PublishAot=false
  fi
}

# All content: the contract is made of the comments, which are a file of their own.
lockservice() {
  publish LockService.Api LockService.Api lockservice "$1" --self-contained -p:PublishSingleFile=true -p:IncludeAllContentForSelfExtract=true \
    -p:OneAssembly=true "-p:ArtifactsPath=$repository/artifacts/one"
}

# The program knows what the shells need.
completions() {
  local program=$packages/lockctl-$here
  mkdir -p "$packages/completions" \
    && "$program" completion bash > "$packages/completions/lockctl.bash" \
    && "$program" completion zsh > "$packages/completions/_lockctl" \
    && "$program" completion fish > "$packages/completions/lockctl.fish" \
    && "$program" completion powershell > "$packages/completions/lockctl.ps1"
}

# debian_packages PROGRAM
debian_packages() {
  local platform
  for platform in "${platforms[@]}"; do
    case $platform in
      linux-x64) attempt "Debian package of $1 for amd64" "debian_$1" amd64 "$platform" ;;
      linux-arm64) attempt "Debian package of $1 for arm64" "debian_$1" arm64 "$platform" ;;
    esac
  done
}

# debian_lockctl ARCHITECTURE PLATFORM
debian_lockctl() {
  local root=$work/debian-$1
  install -D -m 755 "$packages/lockctl-$2" "$root/usr/bin/lockctl" \
    && install -D -m 644 "$packages/completions/lockctl.bash" "$root/usr/share/bash-completion/completions/lockctl" \
    && install -D -m 644 "$packages/completions/_lockctl" "$root/usr/share/zsh/vendor-completions/_lockctl" \
    && install -D -m 644 "$packages/completions/lockctl.fish" "$root/usr/share/fish/vendor_completions.d/lockctl.fish" \
    && install -D -m 644 "$repository/LICENSE" "$root/usr/share/doc/lockctl/copyright" \
    && mkdir "$root/DEBIAN" \
    && cat > "$root/DEBIAN/control" << END && dpkg-deb --build --root-owner-group "$root" "$packages/lockctl_${version}_$1.deb"
Package: lockctl
Version: $version
Architecture: $1
Maintainer: LockService
Section: net
Priority: optional
Depends: libc6 (>= 2.34), libgcc-s1, libstdc++6
Recommends: libssl3 | libssl3t64 | libssl1.1, ca-certificates
Description: command line of LockService
 Runs commands under locks that many machines share, and shows and mends what the
 service holds.
END
}

# debian_lockservice ARCHITECTURE PLATFORM: with .NET, which Debian does not have. The settings are root's alone: they may have passwords.
debian_lockservice() {
  local root=$work/debian-service-$1
  dotnet publish "$repository/src/LockService.Api" --configuration Release --runtime "$2" --output "$root/usr/lib/lockservice" --nologo --verbosity quiet -nodeReuse:false \
    --self-contained -p:PublishReadyToRun=true -p:OneAssembly=true "-p:ArtifactsPath=$repository/artifacts/one" \
    && mkdir "$root/usr/bin" && ln -s ../lib/lockservice/LockService.Api "$root/usr/bin/lockservice" && chmod -R go=rX "$root" \
    && install -D -m 644 -t "$root/usr/lib/systemd/system" "$repository/deploy/lockservice.service" \
    && install -D -m 600 -t "$root/etc/lockservice" "$repository/deploy/debian/environment" \
    && install -D -m 644 "$repository/LICENSE" "$root/usr/share/doc/lockservice/copyright" \
    && install -D -m 755 -t "$root/DEBIAN" "$repository"/deploy/debian/{postinst,prerm} \
    && echo /etc/lockservice/environment > "$root/DEBIAN/conffiles" \
    && cat > "$root/DEBIAN/control" << END && dpkg-deb --build --root-owner-group "$root" "$packages/lockservice_${version}_$1.deb"
Package: lockservice
Version: $version
Architecture: $1
Maintainer: LockService
Section: net
Priority: optional
Depends: libc6 (>= 2.34), libgcc-s1, libstdc++6, libssl3 | libssl3t64, passwd, tzdata
Recommends: ca-certificates, lockctl
Description: locks, counters, queues and leader election over HTTP
 The service, with a unit for systemd. It keeps its state itself, or in Apache
 ZooKeeper.
END
}

# copy FOLDER: a copy without what builds leave, so that they leave nothing in the repository.
copy() {
  rm -rf "$work/copy"
  mkdir "$work/copy" && tar -C "$repository/clients/$1" --exclude=node_modules --exclude=dist --exclude=build --exclude='*.egg-info' --exclude=__pycache__ -c . | tar -C "$work/copy" -x
}

# By Debian's own Python, as the tests.
python() {
  require_package pip python3-pip has_pip && copy python && (cd "$work/copy" \
    && /usr/bin/python3 -c 'import sys; from setuptools import build_meta; to = sys.argv[1]; build_meta.build_sdist(to); build_meta.build_wheel(to)' "$packages")
}

typescript() {
  require_node && copy typescript && (cd "$work/copy" && npm ci && npm run build && npm pack --pack-destination "$packages")
}

dotnet_client() {
  dotnet pack "$repository/src/LockService.Client" --configuration Release --output "$packages" --nologo --verbosity quiet -nodeReuse:false
}

# For a `replace` in go.mod: the module's path has no host from which Go could get it.
go_client() {
  copy go && mv "$work/copy" "$work/lockservice-go" && tar -C "$work" --owner=0 --group=0 -czf "$packages/lockservice-go-$version.tar.gz" lockservice-go
}

checksums() {
  local files
  cd "$packages" && files=$(find . -type f ! -name SHA256SUMS | sed 's|^\./||' | sort) \
    && { if command -v sha256sum > /dev/null; then sha256sum $files; else shasum -a 256 $files; fi; } > SHA256SUMS
}

require_dotnet || exit 1
[[ $# -gt 0 ]] || { rm -rf "${packages:?}"/* && set -- lockctl lockservice python typescript dotnet go; }
mkdir -p "$packages"
for part in "$@"; do
  case $part in
    lockctl)
      for platform in "${platforms[@]}"; do
        attempt "lockctl for $platform" lockctl "$platform"
      done
      attempt "completions" completions
      debian_packages lockctl
      cp "$repository/deploy/install.sh" "$packages"
      ;;
    lockservice)
      for platform in "${platforms[@]}"; do
        attempt "lockservice for $platform" lockservice "$platform"
      done
      debian_packages lockservice
      ;;
    python) attempt "client for Python" python ;;
    typescript) attempt "client for TypeScript" typescript ;;
    dotnet) attempt "client for .NET" dotnet_client ;;
    go) attempt "client for Go" go_client ;;
    *)
      echo "There is no part '$part'." >&2
      exit 2
      ;;
  esac
done
(checksums)
ls -lh "$packages" | awk 'NR > 1 { print $5 "\t" $9 }'
exit "$status"
