source "$SCRIPTS/containers.sh"
build_image --tag docker.io/library/lockservice
export DOCKER_HOST=unix://$PWD/podman.sock
# Podman 4.3's Docker API swaps the soft and the hard value of a default limit, so here both are 1,024 open files.
sed 's/nofile=1024:[0-9]*/nofile=1024:1024/' "$CONTAINERS_CONF" > api.conf
CONTAINERS_CONF=$PWD/api.conf podman system service --time=0 "$DOCKER_HOST" &
eventually test -S podman.sock
while sleep 2; do
  podman ps --quiet | xargs -r -n 1 podman healthcheck run || true
done &> /dev/null &
# A loaded test machine can take longer to start than start_period allows. The GitHub workflow runs the file unchanged.
sed "s/:8080:/:$PORT:/; s/start_period: .*/start_period: 5m/" "$REPOSITORY/deploy/compose.yaml" > compose.yaml

# Every container rotates its log.
[[ $(docker-compose config | sed -n '/^services:/,/^[a-z]/p' | grep -c max-size) == $(docker-compose config --services | wc -l) ]]
docker-compose up --detach --no-build --pull never
eventually podman healthcheck run lockservice-lockservice-1

"$REPOSITORY/tests/five-calls.sh" "http://localhost:$PORT"

for i in 1 2 3; do
  docker-compose kill zookeeper$i
  increments_to $i "http://127.0.0.1:$PORT"
  docker-compose start zookeeper$i
  eventually podman healthcheck run lockservice-zookeeper$i-1
done
