# run-script.sh real|prebuilt
# The script keeps its data in the repository, so it runs in a copy. "prebuilt" replaces the build in "dotnet run" with the service that the
# tests have already built, which saves minutes.
cp -r "$REPOSITORY/deploy" .
if [[ $1 == real ]]; then
  copy_repository .
else
  mkdir bin
  cat > bin/dotnet << END
#!/bin/sh
[ "\$1 \$2 \$3 \$4" = "run --project $PWD/src/LockService.Api --" ] || exit 99
shift 4
exec "$SERVICE" "\$@"
END
  chmod +x bin/dotnet
  PATH=$PWD/bin:$PATH
fi
# The JVM option only makes ZooKeeper start faster.
export ZOOKEEPER_PORT=$OTHER_PORT JVMFLAGS=-XX:TieredStopAtLevel=1
is_closed() { ! (: < "/dev/tcp/127.0.0.1/$1") 2> /dev/null; }

ZOOKEEPER_HOME=/nowhere fails_with 'ZooKeeper was not found at /nowhere/bin/zkServer.sh' dash deploy/run.sh

# A background process ignores SIGINT by default. env restores it, as for a script that is started from a terminal.
$AS_USER env --default-signal=INT dash deploy/run.sh --urls "http://127.0.0.1:$PORT" > log 2>&1 &
script=$!
trap 'cat log' EXIT
until curl -fs "http://127.0.0.1:$PORT/readyz"; do
  kill -0 $script
  sleep 0.5
done
increments_to 1 "http://127.0.0.1:$PORT"
grep -ra visits --files-with-matches ".data/zookeeper-$ZOOKEEPER_PORT/version-2"

if [[ $1 == prebuilt ]]; then
  fails_with 'Address already in use' bash --posix deploy/run.sh --urls http://127.0.0.1:0
  increments_to 2 "http://127.0.0.1:$PORT"
fi

kill -INT $script
wait $script
is_closed "$PORT"
is_closed "$ZOOKEEPER_PORT"
