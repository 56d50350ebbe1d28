# In a copy, since it keeps its state in the repository.
cp -r "$repository"/{deploy,docs,src,*.props,global.json,BannedSymbols.txt} .
ASPNETCORE_URLS=http://127.0.0.1:$PORT deploy/run.sh --zookeeper > log 2>&1 &
trap 'cat log' EXIT
until grep 'ZooKeeper serves at' log; do
  kill -0 $!
  sleep 1
done
counts 1 "http://127.0.0.1:$PORT"
grep -ra visits --files-with-matches .data/zookeeper/version-2
kill $!
wait $!
