# quick-start.sh CONFIGURATION PROFILE
# Runs the README's command with the variables of Microsoft's SDK image, on the tests' own build and an empty embedded store.
export ASPNETCORE_HTTP_PORTS=8080 DOTNET_RUNNING_IN_CONTAINER=true
dotnet run --project "$REPOSITORY/src/LockService.Api" --no-build --configuration "$1" --launch-profile "$2" -- \
  --LockService:ZooKeeper= --LockService:DataDirectory="$PWD/data" --LockService:StoreDeadlineMs=60000 --LockService:DrainDelayMs=0 > log 2>&1 &
service=$!
trap 'cat log' EXIT

until grep -qs 'listening on: http://localhost:8080' log; do
  if ! kill -0 $service; then
    # The default address is under test, so the port cannot be changed. If it is in use, the error shows that the service chose loopback.
    grep -F 'http://127.0.0.1:8080: address already in use' log
    exit
  fi
  sleep 0.5
done
eventually curl -fsS http://localhost:8080/readyz
"$REPOSITORY/tests/five-calls.sh" http://localhost:8080

kill $service
wait $service || true
