source "$scripts/containers.sh"
build_image --tag lockservice
size=$(podman image inspect --format '{{.Size}}' lockservice)
echo "Figure: the image has $((size / 1000000)) MB."
((size <= 130000000))
prints "$version" podman image inspect --format '{{index .Labels "org.opencontainers.image.version"}}' lockservice

# The second container goes on with the volume of the first.
for run in 1 2; do
  eval "$(example Docker | sed "s/^docker/podman/; s/:8080:/:$PORT:/")"
  eventually podman healthcheck run lockservice
  counts $run "http://127.0.0.1:$PORT"
  curl -fsS -o /dev/null "http://127.0.0.1:$PORT/openapi.json"
  [[ $(podman logs lockservice) != *'have rights in /data'* ]]
  podman stop --time 60 lockservice
  [[ $(podman wait lockservice) == 0 ]]
  podman rm lockservice
done

podman run -d --name cut-off -p "127.0.0.1:$PORT:8080" -e LockService__ZooKeeper=127.0.0.1:1 -e LockService__Anonymous=true lockservice
eventually curl -fsS "http://127.0.0.1:$PORT/livez"
refuses unhealthy podman healthcheck run cut-off

embedded=(-e LockService__Store=embedded -e LockService__Anonymous=true lockservice)
refuses LockService__ZooKeeper podman run --rm lockservice
mkdir of-root
refuses 'uid 1654 cannot write to /data' podman run --rm -v "$PWD/of-root:/data" "${embedded[@]}"
podman run -d --name without-volume "${embedded[@]}"
eventually prints 'no volume is mounted' podman logs without-volume

# Syft is what makes the SBOM in docker buildx.
podman save --output lockservice.tar lockservice
SYFT_CHECK_FOR_APP_UPDATE=false syft docker-archive:lockservice.tar > sbom.txt
grep Swashbuckle sbom.txt
grep Microsoft.NETCore.App sbom.txt
