#!/bin/sh
# Builds the release packages, their software bill of materials (SBOM) and their checksums.
#
#   deploy/package.sh [--here] [--to DIRECTORY] [PART...]
#
#   --here  Build executables for this machine's platform only, and also leave them ready to run, as lockctl and lockservice.
#           The default is Linux, macOS and Windows.
#   --to    The output directory. The default is artifacts/packages, which is emptied first if no PART is given.
#   PART    lockctl, lockservice, python, typescript, dotnet, dotnet-testhost, go, java, chart or sbom. The default is all of them.
#           The chart comes with its backup and restore scripts. The SBOM covers the parts that precede it.
#
# The executables for Linux are native (Native AOT), and must be built on Linux. That needs gcc or clang, and for the other architecture
# clang and Debian's crossbuild-essential-arm64 or -amd64. The executables for macOS are native if they are built on macOS. All others
# bundle the .NET runtime and need no C compiler; PublishAot=false in the environment selects that for every platform.
#
# A native build of the service needs about 2 GB of memory, and five minutes on two cores.
#
# The script installs nothing. Besides the .NET SDK it needs dpkg-deb for the Debian packages, python3 with setuptools and wheel for the
# Python client, npm for the TypeScript client, Maven for the Java client (mvn, or the program in $MVN), helm for the chart, and syft for
# the SBOM. If a package fails, the script reports why, builds the others, and exits with 1.
set -u

repository=$(cd "$(dirname "$0")/.." && pwd)
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$repository/Directory.Build.props")
default_output=$repository/artifacts/packages
output=$default_output
builds=$repository/artifacts/package-build
status=0

usage() {
  echo "package.sh: $1" >&2
  echo "Usage: deploy/package.sh [--here] [--to DIRECTORY] [lockctl|lockservice|python|typescript|dotnet|dotnet-testhost|go|java|chart|sbom]..." >&2
  exit 2
}

# require COMMAND
require() {
  command -v "$1" > /dev/null && return
  echo "error: $1 is not on the PATH." >&2
  return 1
}

# build TITLE COMMAND...: runs the command until its first error, and reports the result.
build() {
  title=$1
  shift
  # A whole line, because CI logs and pipes do not show an unfinished one.
  echo "Building: $title"
  started=$(date +%s)
  # Not inside an "if", where the shell would ignore "set -e".
  (set -e; "$@") > "$work/log" 2>&1
  result=$?
  if [ "$result" -eq 0 ]; then
    echo "  done in $(($(date +%s) - started)) s"
  else
    echo "  FAILED"
    { grep -w -e error -e ERROR "$work/log" || tail -n 5 "$work/log"; } | uniq | head -n 5 | sed 's/^ */  /'
    status=1
  fi
}

# archive NAME FILE...: packs files of the current directory, and the licenses that "dotnet publish" has put there.
archive() (
  name=$1
  shift
  COPYFILE_DISABLE=1 tar -czf "$output/$name.tar.gz" "$@" ./licenses
)

# run_dotnet COMMAND PROJECT OPTION...: builds in a directory of its own, so that it can run beside other builds.
run_dotnet() (
  verb=$1 project=$2
  shift 2
  dotnet "$verb" "$repository/src/$project" -p:ArtifactsPath="$builds" --nologo --verbosity quiet -nodeReuse:false "$@"
)

# is_native PLATFORM
is_native() {
  [ "${PublishAot:-}" != false ] || return 1
  case "$1 on $here" in
    linux-* | osx-*" on osx-"*) return 0 ;;
    *) return 1 ;;
  esac
}

# publish NAME PROJECT ASSEMBLY PLATFORM [OPTION...]: builds the executable $work/NAME-PLATFORM/NAME, and archives its debug symbols.
# The options are for a build that is not native.
publish() (
  name=$1 project=$2 assembly=$3 platform=$4
  shift 4
  if ! is_native "$platform"; then
    set -- -p:PublishAot=false -p:PublishSingleFile=true "$@"
  elif ! command -v clang && ! command -v gcc; then
    echo "error: a native executable needs gcc or clang. Install one, or set PublishAot=false to bundle the .NET runtime instead." >&2
    exit 1
  else
    case "$platform on $here" in
      "linux-arm64 on linux-x64") set -- -p:ObjCopyName=aarch64-linux-gnu-objcopy ;;
      "linux-x64 on linux-arm64") set -- -p:ObjCopyName=x86_64-linux-gnu-objcopy ;;
      *) set -- ;;
    esac
  fi
  run_dotnet publish "$project" --runtime "$platform" --self-contained --output "$work/$name-$platform" "$@"
  add_to_sbom "$name-$platform" "$builds/bin/$project/release_$platform/$assembly.deps.json"
  cd "$work/$name-$platform" || exit
  [ "$assembly" = "$name" ] || mv "$assembly$exe" "$name$exe"
  chmod 755 "$name$exe" licenses
  chmod 644 licenses/*
  for symbols in "$assembly.dbg" "$assembly.dsym"; do
    [ ! -e "$symbols" ] || archive "$name-symbols-$platform" "./$symbols"
  done
)

# add_to_sbom PACKAGE FILE...: collects the files that list a package's dependencies.
add_to_sbom() (
  directory=$work/sbom/$1
  shift
  mkdir -p "$directory"
  cp "$@" "$directory"
)

# lockctl_executable PLATFORM
lockctl_executable() {
  # Unlike the service, lockctl loses little without Native AOT.
  command -v clang || command -v gcc || PublishAot=false
  publish lockctl LockService.Cli lockctl "$1"
  cd "$work/lockctl-$1" || exit
  archive "lockctl-$1" "./lockctl$exe"
  [ "$platforms" != "$here" ] || install "lockctl$exe" "$output"
}

# lockservice_executable PLATFORM: the embedded store needs SQLite's library beside the executable.
lockservice_executable() {
  publish lockservice LockService.Api LockService.Api "$1" -p:PublishReadyToRun=true
  cd "$work/lockservice-$1" || exit
  chmod 755 ./*e_sqlite3.*
  archive "lockservice-$1" "./lockservice$exe" ./*e_sqlite3.*
  [ "$platforms" != "$here" ] || install "lockservice$exe" ./*e_sqlite3.* "$output"
}

# install_file MODE SOURCE TARGET: like GNU's "install -D", which macOS lacks.
install_file() {
  mkdir -p "$(dirname "$3")"
  install -m "$1" "$2" "$3"
}

# completion SHELL TARGET
completion() {
  "$work/lockctl-$here/lockctl" completion "$1" > "$work/completion"
  install_file 644 "$work/completion" "$2"
}

# debian_package NAME ARCHITECTURE ROOT PLATFORM: packs the directory ROOT. Standard input has the package-specific control fields.
debian_package() {
  mkdir -p "$3/DEBIAN" "$3/usr/share/doc/$1" "$3/usr/share/lintian/overrides"
  # One file, because minimal systems install nothing else from /usr/share/doc.
  (cd "$work/$1-$4/licenses" && tail -n +1 -- *) > "$3/usr/share/doc/$1/copyright"
  cat "$repository/deploy/debian/common.lintian-overrides" >> "$3/usr/share/lintian/overrides/$1"
  homepage=$(sed -n 's|.*<RepositoryUrl>\(.*\)</RepositoryUrl>.*|\1|p' "$repository/Directory.Build.props")
  # Debian requires a mail address, but the project takes reports only at its homepage.
  maintainer="The LockService authors <noreply@$(echo "$homepage" | cut -d / -f 3)>"
  gzip -9n < "$repository/CHANGELOG.md" > "$3/usr/share/doc/$1/NEWS.gz"
  printf '%s\n' "$1 ($version) stable; urgency=medium" "" "  * See NEWS.gz for the changes." "" " -- $maintainer  $(date -uR)" \
    | gzip -9n > "$3/usr/share/doc/$1/changelog.gz"
  printf '%s\n' "Package: $1" "Version: $version" "Architecture: $2" "Maintainer: $maintainer" "Homepage: $homepage" \
    "Installed-Size: $(du -sk "$3" | cut -f 1)" "Section: net" "Priority: optional" > "$3/DEBIAN/control"
  cat >> "$3/DEBIAN/control"
  dpkg-deb --build --root-owner-group "$3" "$output/${1}_${version}_$2.deb"
}

# lockctl_deb ARCHITECTURE PLATFORM
lockctl_deb() {
  require dpkg-deb
  umask 022
  root=$work/lockctl-deb-$1
  install_file 755 "$work/lockctl-$2/lockctl" "$root/usr/bin/lockctl"
  completion bash "$root/usr/share/bash-completion/completions/lockctl"
  completion zsh "$root/usr/share/zsh/vendor-completions/_lockctl"
  completion fish "$root/usr/share/fish/vendor_completions.d/lockctl.fish"
  debian_package lockctl "$1" "$root" "$2" << END
Depends: libc6 (>= 2.34), libgcc-s1, libstdc++6
Recommends: libssl3 | libssl3t64 | libssl1.1, ca-certificates
Description: command-line client for LockService
 Runs commands under distributed locks, and inspects and manages the locks,
 counters and queues of a LockService.
END
}

# lockservice_deb ARCHITECTURE PLATFORM
lockservice_deb() {
  require dpkg-deb
  umask 022
  root=$work/lockservice-deb-$1
  install_file 755 "$work/lockservice-$2/lockservice" "$root/usr/lib/lockservice/lockservice"
  install_file 644 "$work/lockservice-$2/libe_sqlite3.so" "$root/usr/lib/lockservice/libe_sqlite3.so"
  mkdir "$root/usr/bin"
  ln -s ../lib/lockservice/lockservice "$root/usr/bin/lockservice"
  install_file 644 "$repository/deploy/lockservice.service" "$root/usr/lib/systemd/system/lockservice.service"
  # Readable by root only, because settings can contain passwords.
  install_file 600 "$repository/deploy/debian/environment" "$root/etc/lockservice/environment"
  install_file 644 "$repository/deploy/debian/lockservice.lintian-overrides" "$root/usr/share/lintian/overrides/lockservice"
  for script in postinst prerm postrm; do
    install_file 755 "$repository/deploy/debian/$script" "$root/DEBIAN/$script"
  done
  echo /etc/lockservice/environment > "$root/DEBIAN/conffiles"
  debian_package lockservice "$1" "$root" "$2" << END
Depends: libc6 (>= 2.34), libgcc-s1, libstdc++6, libssl3 | libssl3t64, passwd
Recommends: ca-certificates, lockctl
Description: locks, counters, queues and leader election over HTTP
 The service and its systemd unit. State is kept in an embedded store or in
 Apache ZooKeeper.
END
}

# copy_client LANGUAGE: copies a client's sources to $work/lockservice-LANGUAGE, so that building it leaves nothing in the repository.
copy_client() {
  mkdir "$work/lockservice-$1"
  tar -C "$repository/clients/$1" -cf "$work/client.tar" \
    --exclude=node_modules --exclude=dist --exclude=build --exclude=target --exclude='*.egg-info' --exclude=__pycache__ --exclude='.*_cache' .
  tar -C "$work/lockservice-$1" -xf "$work/client.tar"
}

python_client() {
  require python3
  copy_client python
  cd "$work/lockservice-python" || exit
  python3 -c 'import sys; from setuptools import build_meta as b; to = sys.argv[1]; b.build_sdist(to); b.build_wheel(to)' "$output"
  add_to_sbom python/lockservice.egg-info "$(find . -path '*.egg-info/PKG-INFO')"
  sed '/^\[/,$d' "$(find . -path '*.egg-info/requires.txt')" > "$work/sbom/python/requirements.txt"
}

typescript_client() {
  require npm
  copy_client typescript
  cd "$work/lockservice-typescript" || exit
  npm ci
  npm run build
  npm pack --pack-destination "$output"
  add_to_sbom typescript package-lock.json
}

# pack PROJECT...
pack() {
  for project in "$@"; do
    run_dotnet pack "LockService.$project" --output "$output"
  done
}

dotnet_client() {
  pack Contracts Client
  add_to_sbom dotnet "$builds/bin/LockService.Client/release/LockService.Client.deps.json"
}

# The test host contains the service's assemblies, so the SBOM lists the service's dependencies for it.
dotnet_testhost() {
  pack Contracts Client TestHost
  add_to_sbom dotnet "$builds/bin/LockService.TestHost/release/LockService.TestHost.deps.json" \
    "$builds/bin/LockService.Api/release/LockService.Api.deps.json"
}

# A source archive for a "replace" directive in go.mod, for those who cannot use "go get".
go_client() {
  copy_client go
  COPYFILE_DISABLE=1 tar -C "$work" -czf "$output/lockservice-go-$version.tar.gz" lockservice-go
  add_to_sbom go "$work/lockservice-go/go.mod"
}

# The jar, its sources and its Javadoc, and the POM that "mvn install:install-file" and repository managers need.
java_client() {
  require "${MVN:-mvn}"
  copy_client java
  "${MVN:-mvn}" --batch-mode --quiet --file "$work/lockservice-java" -Dmaven.test.skip=true package
  # The Javadoc plugin ignores the POM's resources.
  jar --update --file "$work/lockservice-java/target/lockservice-client-$version-javadoc.jar" \
    -C "$work/lockservice-java/target/classes" META-INF/LICENSE
  for suffix in .jar -sources.jar -javadoc.jar; do
    cp "$work/lockservice-java/target/lockservice-client-$version$suffix" "$output"
  done
  cp "$work/lockservice-java/pom.xml" "$output/lockservice-client-$version.pom"
  add_to_sbom java "$work/lockservice-java/pom.xml"
}

chart() {
  require helm
  helm package "$repository/deploy/helm" --destination "$work"
  # Helm's own file name is also that of the npm package.
  mv "$work/lockservice-$version.tgz" "$output/lockservice-chart-$version.tgz"
  cp "$repository/deploy/kubernetes-backup.sh" "$repository/deploy/kubernetes-restore.sh" "$output"
}

# Syft reads the builds' dependency lists rather than the packages, because a Native AOT executable does not name its dependencies.
sbom() {
  require syft
  cd "$work/sbom" || exit
  export SYFT_CHECK_FOR_APP_UPDATE=false SYFT_FILE_METADATA_SELECTION=none SYFT_PYTHON_GUESS_UNPINNED_REQUIREMENTS=true
  syft scan dir:. --source-name lockservice --source-version "$version" --output "cyclonedx-json=$output/lockservice-$version.cdx.json"
}

checksums() {
  cd "$output" || exit
  for file in *; do
    if [ -f "$file" ] && [ "$file" != SHA256SUMS ]; then
      if command -v sha256sum > /dev/null; then sha256sum "$file"; else shasum -a 256 "$file"; fi
    fi
  done > "$work/SHA256SUMS"
  mv "$work/SHA256SUMS" .
}

case "$(uname -s) $(uname -m)" in
  "Linux x86_64") here=linux-x64 ;;
  "Linux aarch64") here=linux-arm64 ;;
  "Darwin x86_64") here=osx-x64 ;;
  "Darwin arm64") here=osx-arm64 ;;
  *) here=win-x64 ;;
esac

# This machine's platform comes first, because its lockctl generates the shell completions for the Debian packages.
platforms=$here
for platform in linux-x64 linux-arm64 osx-x64 osx-arm64 win-x64; do
  [ "$platform" = "$here" ] || platforms="$platforms $platform"
done

while [ $# -gt 0 ]; do
  case $1 in
    --here) platforms=$here ;;
    --to)
      [ $# -ge 2 ] || usage "--to needs a directory."
      mkdir -p "$2" && output=$(cd "$2" && pwd) || exit 2
      shift
      ;;
    -*) usage "unknown option '$1'." ;;
    *) break ;;
  esac
  shift
done
for part in "$@"; do
  case $part in
    lockctl | lockservice | python | typescript | dotnet | dotnet-testhost | go | java | chart | sbom) ;;
    *) usage "unknown part '$part'." ;;
  esac
done

require dotnet || exit 1
if [ $# -eq 0 ]; then
  set -- lockctl lockservice python typescript dotnet dotnet-testhost go java chart sbom
  [ "$output" != "$default_output" ] || rm -rf "$default_output"
fi
mkdir -p "$output" && work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

for part in "$@"; do
  case $part in
    lockctl | lockservice)
      for platform in $platforms; do
        if [ "$platform" = win-x64 ]; then exe=.exe; else exe=; fi
        build "$part for $platform (this can take several minutes)" "${part}_executable" "$platform"
        [ "$result" -eq 0 ] || continue
        # A machine without dpkg has no use for a Debian package of its own.
        [ "$platforms" != "$here" ] || command -v dpkg-deb > /dev/null || continue
        case $platform in
          linux-x64) build "Debian package of $part for amd64" "${part}_deb" amd64 "$platform" ;;
          linux-arm64) build "Debian package of $part for arm64" "${part}_deb" arm64 "$platform" ;;
        esac
      done
      cp "$repository/deploy/install.sh" "$output" || status=1
      ;;
    dotnet-testhost) build ".NET test host" dotnet_testhost ;;
    chart) build "Helm chart" chart ;;
    sbom) build SBOM sbom ;;
    *) build "$part client" "${part}_client" ;;
  esac
done
build SHA256SUMS checksums
du -h "$output"/*
[ "$status" -eq 0 ]
