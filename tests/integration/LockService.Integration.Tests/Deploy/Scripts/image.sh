source "$SCRIPTS/containers.sh"
build_image --tag lockservice
size() { podman image inspect --format '{{.Size}}' "$1"; }
added=$(($(size lockservice) - $(size "$base_image")))
echo "Figure: the image is $(($(size lockservice) / 1000000)) MB, of which $((added / 1000000)) MB are added to the base image."
((added <= 50000000))
prints "$VERSION" podman image inspect --format '{{index .Labels "org.opencontainers.image.version"}}' lockservice

# The second container continues with the first container's volume.
for run in 1 2; do
  eval "$(example installation.md 'The container' | sed "s/^docker/podman/; s/:8080:/:$PORT:/")"
  eventually podman healthcheck run lockservice
  increments_to $run "http://127.0.0.1:$PORT"
  curl -fsS -o /dev/null "http://127.0.0.1:$PORT/openapi.json"
  [[ $(podman logs lockservice) != *'Other users can access'* ]]
  podman stop --time 60 lockservice
  [[ $(podman wait lockservice) == 0 ]]
  podman rm lockservice
done

podman run -d --name cut-off -p "127.0.0.1:$PORT:8080" -e LockService__ZooKeeper=127.0.0.1:1 -e LockService__Anonymous=true lockservice
eventually curl -fsS "http://127.0.0.1:$PORT/livez"
fails_with unhealthy podman healthcheck run cut-off

# The service is not root, has raised its soft limit on open files to the hard limit, listens on IPv6 too, and comes with its licenses.
pid=$(podman inspect --format '{{.State.Pid}}' cut-off)
grep -E '^Uid:\s+1654\s' "/proc/$pid/status"
grep -E "^Max open files +$(ulimit -Hn) " "/proc/$pid/limits"
nsenter --target "$pid" --net curl -fsS --noproxy '*' 'http://[::1]:8080/livez'
ls "/proc/$pid/root/app/licenses/"{LICENSE,THIRD-PARTY-NOTICES{,.Microsoft.{NETCore,AspNetCore}.App}.txt}

grep -zx OPENSSL_CONF=/app/openssl.cnf "/proc/$pid/environ"
cmp "$REPOSITORY/deploy/openssl.cnf" "/proc/$pid/root/app/openssl.cnf"

embedded=(-e LockService__Store=embedded -e LockService__Anonymous=true lockservice)
fails_with LockService__ZooKeeper podman run --rm lockservice
mkdir of-root
fails_with 'uid 1654 cannot write to /data' podman run --rm -v "$PWD/of-root:/data" "${embedded[@]}"
fails_with 'no volume is mounted at /data' podman run --rm "${embedded[@]}"
fails_with 'no volume is mounted at /data/store' podman run --rm -e LockService__DataDirectory=/data/store "${embedded[@]}"
podman run -d --name unchecked -e LockService__RequireVolume=false "${embedded[@]}"
eventually prints 'no volume is mounted' podman logs unchecked

# docker buildx uses Syft to generate the SBOM.
podman save --output lockservice.tar lockservice
SYFT_CHECK_FOR_APP_UPDATE=false syft docker-archive:lockservice.tar > sbom.txt
grep Swashbuckle sbom.txt
grep Microsoft.NETCore.App sbom.txt
