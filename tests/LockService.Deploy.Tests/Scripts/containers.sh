# Podman for root, with a storage of its own in artifacts/containers. No image is pulled: the base images are stand-ins of Debian's packages.
engine=$repository/artifacts/containers
mkdir -p "$engine"
export CONTAINERS_CONF=$engine/containers.conf CONTAINERS_STORAGE_CONF=$engine/storage.conf
# Health checks would be timers of systemd, which may not run here. The tests ask for them instead.
export DISABLE_HC_SYSTEMD=true

# crun refuses machines that mix both versions of cgroups. Podman would ask for higher limits than a restricted root may set.
cat > "$CONTAINERS_CONF" << END
[containers]
default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=16384:16384"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_config_dir = "$engine/networks"
END
# The path of runroot may have 50 characters.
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

# debian NAME VARIANT PACKAGES OPTION...: an image of packages from where this machine takes its own.
debian() {
  podman image exists "$1" && return
  local archive
  archive=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | grep '/debian/*$' | sed -n 1p)
  mmdebstrap --quiet --variant="$2" --include="$3" "${@:4}" "$(. /etc/os-release && echo "$VERSION_CODENAME")" image.tar "$archive"
  podman import --quiet image.tar "$1"
}

# stand_in STAGE NAME
stand_in() {
  podman build --quiet --pull-never --network none --file "$scripts/stand-ins.Dockerfile" --target "$1" --tag "$2" context
}

debian tests-debian minbase ca-certificates,curl,libicu72,systemd,tzdata,default-jre-headless,libzookeeper-java,libslf4j-java
debian tests-libraries extract libc6,libgcc-s1,libssl3,libstdc++6 --extract-hook='rm -rf "$1"/usr/share "$1"/usr/lib/*/gconv && mkdir -p -m 1777 "$1/tmp"'
mkdir context
echo app:x:1654:1654::/:/bin/false > context/passwd
cp "$scripts/zookeeper-entrypoint.sh" "$repository"/artifacts/zookeeper/*.jar context
stand_in sdk "$(grep -om 1 '[^ ]*/sdk:[^ ]*' "$repository/Dockerfile")"
stand_in runtime-deps "$(grep -om 1 '[^ ]*/runtime-deps:[^ ]*' "$repository/Dockerfile")"
stand_in zookeeper "$(grep -om 1 'zookeeper:[0-9.]\+' "$repository/deploy/compose.yaml")"

# build_image OPTION...: with this machine's SDK and settings for NuGet, which are mounted and so get into no image.
build_image() {
  podman build --pull-never --format docker --network host \
    --volume "$(dirname "$(readlink -f "$(command -v dotnet)")"):/usr/share/dotnet:ro" \
    --volume /etc/ssl/certs/ca-certificates.crt:/etc/ssl/certs/ca-certificates.crt:ro \
    --volume "$HOME/.nuget/NuGet:/root/.nuget/NuGet:ro" "$@" "$repository"
}
