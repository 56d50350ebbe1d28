source "$scripts/containers.sh"
build_image --tag docker.io/library/lockservice
export DOCKER_HOST=unix://$PWD/podman.sock
podman system service --time=0 "$DOCKER_HOST" &
eventually test -S podman.sock
while sleep 2; do
  podman ps --quiet | xargs -r -n 1 podman healthcheck run || true
done &> /dev/null &
# A slow machine may take longer to start than the file allows.
sed "s/:8080:/:$PORT:/; s/start_period: .*/start_period: 5m/" "$repository/deploy/compose.yaml" > compose.yaml

docker-compose up --detach --no-build --pull never
eventually podman healthcheck run lockservice-lockservice-1
for i in 1 2 3; do
  docker-compose kill zookeeper$i
  counts $i "http://127.0.0.1:$PORT"
  docker-compose start zookeeper$i
  eventually podman healthcheck run lockservice-zookeeper$i-1
done
