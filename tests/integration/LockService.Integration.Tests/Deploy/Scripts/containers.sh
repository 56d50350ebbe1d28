# Sets up rootful Podman with its storage in artifacts/containers. No image is pulled: the base images are stand-ins built from Debian packages.
# The engine runs as root, as Docker's does. The service runs as the image's user.
engine=$REPOSITORY/artifacts/containers
mkdir -p "$engine"
export CONTAINERS_CONF=$engine/containers.conf CONTAINERS_STORAGE_CONF=$engine/storage.conf
# Podman schedules health checks with systemd, which may not be running here. The tests run the checks explicitly.
export DISABLE_HC_SYSTEMD=true

# crun does not support hybrid cgroups v1 and v2. The soft limit on open files is Docker's since version 29. The other two limits replace
# Podman's defaults, which are higher than a restricted root user may set.
cat > "$CONTAINERS_CONF" << END
[containers]
default_ulimits = ["nofile=1024:$(ulimit -Hn)", "nproc=16384:16384"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_config_dir = "$engine/networks"
END
# The runroot path is limited to 50 characters.
cat > "$CONTAINERS_STORAGE_CONF" << END
[storage]
driver = "overlay"
graphroot = "$engine/storage"
runroot = "/run/lockservice-tests-$(cksum <<< "$engine" | cut -d ' ' -f 1)"
END

remove_containers() {
  podman ps --all --quiet | xargs -r -n 1 podman logs --tail 15 || true
  podman rm --all --force --time 0 && podman volume prune --force && podman network prune --force
}
remove_containers
trap remove_containers EXIT

# debian NAME VARIANT PACKAGES OPTION...: builds an image from the Debian archive that this machine uses.
debian() {
  podman image exists "$1" && return
  mmdebstrap --quiet --variant="$2" --include="$3" "${@:4}" "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" image.tar "$(debian_archive)"
  podman import --quiet image.tar "$1"
}

# stand_in_image STAGE NAME
stand_in_image() {
  podman build --quiet --pull-never --network none --file "$SCRIPTS/stand-ins.Dockerfile" --target "$1" --tag "$2" context
}

debian tests-base minbase ca-certificates,curl,netcat-openbsd,libicu72,default-jre-headless,libzookeeper-java,libslf4j-java
# shellcheck disable=SC2016 # The hook expands $1.
debian tests-libraries extract libc6,libgcc-s1,libssl3 --extract-hook='rm -rf "$1"/usr/share "$1"/usr/lib/*/gconv && mkdir -p -m 1777 "$1/tmp"'
dotnet_root=$(dirname "$(readlink -f "$(command -v dotnet)")")
mkdir context
echo app:x:1654:1654::/:/bin/false > context/passwd
cp "$SCRIPTS/zookeeper-entrypoint.sh" "$REPOSITORY"/artifacts/zookeeper/*.jar context
stand_in_image sdk "$(grep -om 1 '[^ ]*/sdk:[^ ]*' "$REPOSITORY/Dockerfile")"
base_image=$(grep -om 1 '[^ ]*/runtime-deps:[^ ]*' "$REPOSITORY/Dockerfile")
stand_in_image runtime-deps "$base_image"
stand_in_image zookeeper "$(grep -om 1 'zookeeper:[0-9.]\+' "$REPOSITORY/deploy/compose.yaml")"

# build_image OPTION...: builds the Dockerfile with this machine's SDK and NuGet settings. They are mounted, so they end up in no image.
build_image() {
  podman build --pull-never --format docker --network host \
    --volume "$dotnet_root:/usr/share/dotnet:ro" \
    --volume /etc/ssl/certs/ca-certificates.crt:/etc/ssl/certs/ca-certificates.crt:ro \
    --volume "$HOME/.nuget/NuGet:/root/.nuget/NuGet:ro" "$@" "$REPOSITORY"
}
