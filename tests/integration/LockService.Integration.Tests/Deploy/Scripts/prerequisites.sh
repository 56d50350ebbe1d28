# Runs tests/prerequisites.sh in a tree of its own, with stand-ins for Node.js, apt-get and micromamba.
mkdir -p tests bin artifacts/zookeeper deploy/site
cp "$REPOSITORY/tests/prerequisites.sh" tests
cp "$REPOSITORY/global.json" .
touch artifacts/zookeeper/zookeeper-jute-3.9.5.jar

# node_in DIRECTORY VERSION
node_in() {
  stand_in "$1/node" "echo v$2"
  stand_in "$1/npm" true
}

stand_in bin/id 'echo 0'
stand_in bin/apt-get true
# It installs version 99.0 of a package without a version.
# shellcheck disable=SC2016 # The stand-in expands the variables.
stand_in bin/micromamba 'mkdir -p "$5/conda-meta"
for package in "${@:8}"; do
  [[ $package == *=* ]] || package+==99.0
  echo "$package" >> installed
  touch "$5/conda-meta/${package%%[>=]*}-${package##*=}-build.json"
done'

# installs OPTION...: prints the packages that a run installs.
installs() {
  : > installed
  PATH=$PWD/bin:$PATH tests/prerequisites.sh "$@" >&2 && xargs < installed
}

node_in bin 26.0.0
[[ $(installs) == 'kubernetes-helm=99.0 actionlint=99.0' ]]
[[ $(installs) == '' ]]

# tests/run.sh puts this directory first on the PATH, where it would hide the machine's newer Node.js.
node_in artifacts/node/bin 20.19.0
[[ $(installs) == '' && ! -e artifacts/node ]]

node_in bin 25.9.0
node_in artifacts/node/bin 20.19.0
[[ $(installs) == nodejs=26 && ! -e artifacts/node/bin/node ]]
node_in artifacts/node/bin 26.1.0
[[ $(installs) == '' ]]

echo mkdocs-material==9.7.6 > deploy/site/requirements.txt
prints mkdocs-material==9.7.6 installs --deploy
[[ $(installs --deploy) == '' ]]
echo mkdocs-material==9.7.7 > deploy/site/requirements.txt
prints mkdocs-material==9.7.7 installs --deploy

fails_with 'Could not download etcd' installs --benchmarks
stand_in artifacts/peers/etcd/etcd true
[[ $(installs --benchmarks) == 'rabbitmq-server>=4' ]]
[[ $(installs --benchmarks) == '' ]]

stand_in bin/dotnet "echo '11.0.999 [/sdk]'"
fails_with "needs the .NET SDK $(jq -r .sdk.version global.json)" installs --long
stand_in bin/dotnet "echo '$(jq -r .sdk.version global.json) [/sdk]'"
prints openjdk=21 installs --long
mv artifacts/runtimes/node/conda-meta/nodejs-{26,25.2.1}-build.json
mv artifacts/runtimes/jdk21/conda-meta/openjdk-{21,21.0.9}-build.json
[[ $(installs --long) == 'nodejs>=26' ]]
mv artifacts/runtimes/node/conda-meta/nodejs-{26,27.0.0}-build.json
mv artifacts/runtimes/jdk21/conda-meta/openjdk-{21.0.9,25.0.1}-build.json
[[ $(installs --long) == openjdk=21 ]]
