#!/usr/bin/env bash
# Builds everything and passes all tests. The last line is the sum over all test projects:
#
#   tests/run.sh [--long]        ...        N passed, N failed, N skipped
#   tests/run.sh --faults [--minutes N] [--operations N] [--seed S] [--controls]
#   tests/run.sh --deploy
#   tests/run.sh --simulate [--operations N] [--first S] [--controls] | --simulate --seed S
#
# It fails if a test fails, the build fails, a test project hangs or crashes (counted as one failed test), no test ran at all, or,
# with CI=true, a test was skipped. It takes 10 to 20 minutes on two cores, and is cut off after 60. With --long, or LOCKSERVICE_LONG=1, the
# fault tests run for hours and nothing is cut off but a hanging test.
#
# With --faults only the fault suite runs, for N minutes (20 unless said otherwise) on each kind of store, with the choices of seed S (a new one unless given), and
# prints its report. With --operations it ends once clients have made so many under faults, if that is sooner. With --controls it then runs on services from which a guard was removed, and must find that.
#
# With --deploy only the tests of what operators install run, and also those that other runs leave out: the image, Compose, a Kubernetes API server, the
# Debian package, ten rolling updates. It needs root and micromamba. The update begins at the newest tag v*, or at the revision in LOCKSERVICE_PREVIOUS.
#
# With --simulate only the simulation runs, for N operations of its clients (1,000,000 unless said otherwise), from seed S on (a new one unless
# given); each history counts as a test. With --controls it then plays with services from which a guard was removed, and must find that. With --seed
# it repeats one history, and writes all that happens in it to a file.
#
# Tests that only need some ZooKeeper use the node of LockService.Node. With LOCKSERVICE_TEST_ZOOKEEPER=apache they use Apache ZooKeeper, and take longer.
#
# The fault suite breaks the ZooKeeper whose jars are in LOCKSERVICE_ZOOKEEPER_JARS; by default that of Debian's next release, which is fetched.
set -uo pipefail

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
source "$repository/deploy/prerequisites.sh"
results=$repository/artifacts/test-results
# Most processes of the tests are over before code that was compiled for the second or third time has paid for that: a third of all the work. (Hexadecimal.)
export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=400
# Compilers expect to have all processors for their garbage collection.
export DOTNET_gcServer=0
deadline=$((SECONDS + 60 * 60))
project_limit=$((30 * 60))
# Longer than the fault suite's short run may take by its own limits: a minute of faults, four for its clients to end, three to converge. Those say what did not end.
hang_limit=10m
passed=0
failed=0
skipped=0
broken=
running=

usage() {
  echo "Usage: tests/run.sh [--long] | --deploy | --faults [--minutes N] [--operations N] [--seed S] [--controls] | --simulate [--operations N] [--first S] [--controls] | --simulate --seed S" >&2
  exit 2
}

faults=
deploy=
filter='Category!=Deploy'
simulate=
simulation=()
minutes=20
while [[ $# -gt 0 ]]; do
  case $1 in
    --long) export LOCKSERVICE_LONG=1 ;;
    --faults) faults=1 ;;
    --deploy) deploy=1 ;;
    --simulate) simulate=1 ;;
    --operations | --first)
      [[ (-n $simulate || (-n $faults && $1 == --operations)) && ${2:-} =~ ^[0-9]+$ ]] || usage
      if [[ -n $faults ]]; then export LOCKSERVICE_FAULT_OPERATIONS=$2; else simulation+=("$1" "$2"); fi
      shift
      ;;
    --minutes | --seed)
      [[ ${2:-} =~ ^[0-9]+$ ]] || usage
      if [[ $1 == --minutes ]]; then minutes=$2; else export LOCKSERVICE_SEED=$2; simulation+=(--seed "$2"); fi
      shift
      ;;
    --controls) export LOCKSERVICE_FAULT_CONTROLS=1 LOCKSERVICE_SIMULATION_CONTROLS=1 ;;
    *) usage ;;
  esac
  shift
done

if [[ -n $faults ]]; then
  export LOCKSERVICE_FAULT_MINUTES=$minutes
  # Starting, converging and checking take a few minutes; the controls take some two minutes each.
  project_limit=$(((2 * minutes + 60) * 60))
  deadline=$((SECONDS + project_limit + 30 * 60))
  hang_limit=$((minutes + 45))m
fi

if [[ ${LOCKSERVICE_LONG:-} == 1 || -n $deploy ]]; then
  deadline=$((SECONDS + 12 * 3600))
  project_limit=$((6 * 3600))
  hang_limit=2h
fi

# However the script ends, its last line is the sum.
finish() {
  local status=$?
  trap '' INT TERM HUP
  [[ -z $running ]] || kill -TERM "$running" 2> /dev/null
  kill -TERM $(jobs -pr) 2> /dev/null
  if [[ -z $broken && $status -eq 0 && $failed -eq 0 && $((passed + failed)) -eq 0 ]]; then
    broken="No test was executed."
  fi
  if [[ ${CI:-} == true && $skipped -gt 0 ]]; then
    broken=${broken:-"Tests were skipped, which CI=true does not allow."}
  fi
  if [[ -n $broken || $failed -gt 0 ]]; then
    status=1
  fi
  echo
  # Once more, for whoever sees only the end.
  [[ $failed -eq 0 ]] || grep -h -A 12 '^  Failed ' "$results"/*.log 2> /dev/null | cut -c 1-400 | head -n 100
  [[ -z $broken ]] || echo "$broken"
  echo "$passed passed, $failed failed, $skipped skipped"
  exit "$status"
}

trap finish EXIT
trap 'broken="Interrupted."; exit 1' INT TERM HUP

# until_deadline SECONDS COMMAND...: runs the command for at most so long, and not beyond the deadline of the whole run. In the
# background, because a shell that waits hears signals at once and one that runs a command does not. What timeout ends, or is told to
# end, is the command with all its children.
until_deadline() {
  local limit=$1
  shift
  ((deadline - SECONDS < limit)) && limit=$((deadline - SECONDS))
  ((limit > 0)) || return 124
  timeout --kill-after=10 "$limit" "$@" < /dev/null &
  running=$!
  wait "$running"
  local status=$?
  # timeout made a process group of the command; what a crashed test left in it is ended here.
  kill -KILL -- "-$running" 2> /dev/null
  running=
  return "$status"
}

# counter NAME FILE: one number of a result file's summary. The summary's own count of skipped tests is always 0, so they are those
# that are in the total but were not executed.
counter() {
  local number
  number=$(grep -o '<Counters [^>]*' "$2" | grep -o " $1=\"[0-9]*\"" | grep -o '[0-9]*')
  echo "${number:-0}"
}

# skipped_tests FILE: the names of the tests a result file lists as not executed.
skipped_tests() {
  grep -o '<UnitTestResult [^>]*outcome="NotExecuted"[^>]*' "$1" | grep -o ' testName="[^"]*"' | cut -d'"' -f2
}

# test_project NAME: runs the tests of a project. What they print is in NAME.log, and how they ended in NAME.status.
test_project() {
  trap '[[ -z $running ]] || kill -TERM "$running" 2> /dev/null; exit 1' INT TERM HUP
  [[ $1 != LockService.FaultTests && -z $deploy || -z $jars ]] || export LOCKSERVICE_ZOOKEEPER_JARS=$jars
  local only=()
  [[ $1 != LockService.Deploy.Tests || -z $filter ]] || only=(--filter "$filter")
  until_deadline "$project_limit" dotnet test "$repository/artifacts/bin/$1/release/$1.dll" "${only[@]}" \
    --logger "trx;LogFileName=$1.trx" --logger "console;verbosity=minimal" --results-directory "$results" \
    --blame-hang-timeout "$hang_limit" --blame-hang-dump-type mini > "$results/$1.log" 2>&1
  echo $? > "$results/$1.status"
}

# count_project NAME: shows what the tests of a project printed, and adds them to the sum.
count_project() {
  local name=$1 status file project_failed
  echo
  echo "=== $name"
  cat "$results/$name.log"
  status=$(cat "$results/$name.status" 2> /dev/null || echo 1)
  file=$results/$name.trx
  project_failed=0
  if [[ -e $file ]]; then
    project_failed=$(counter failed "$file")
    passed=$((passed + $(counter passed "$file")))
    skipped=$((skipped + $(counter total "$file") - $(counter executed "$file")))
    skipped_tests "$file" | sed 's/^/Skipped: /'
  fi

  if [[ $status -ne 0 && $project_failed -eq 0 ]]; then
    project_failed=1
    if [[ $status -eq 124 || $status -eq 137 ]]; then
      echo "FAILED: $name was stopped because its time was up."
    else
      echo "FAILED: $name did not finish (exit code $status): it hung, crashed or could not start."
    fi
  fi
  failed=$((failed + project_failed))
}

# run_projects NAME...: runs the tests of projects, two at a time: they wait more than they work.
run_projects() {
  local name
  mkdir -p "$results"
  for name in "$@"; do
    while [[ $(jobs -pr | wc -l) -ge 2 ]]; do
      wait -n
    done
    test_project "$name" &
  done
  wait
  for name in "$@"; do
    count_project "$name"
  done
}

if [[ -n $simulate ]]; then
  deadline=$((SECONDS + 12 * 3600))
  project_limit=$((6 * 3600))
  hang_limit=2h
  rm -rf "$results"
  mkdir -p "$results"
  if ! require_dotnet || ! until_deadline "$project_limit" dotnet build "$repository/tests/LockService.Simulation.Tests" --configuration Release --nologo --verbosity quiet -nodeReuse:false; then
    broken="The simulation was not run: the build failed."
    exit 1
  fi

  # The inner shell ends when everything is in the file.
  until_deadline "$project_limit" bash -c 'dotnet "${@:2}" | tee "$1"' simulation "$results/simulation.txt" \
    "$repository/artifacts/bin/LockService.Simulation/release/LockService.Simulation.dll" "${simulation[@]}"
  read -r passed failed < <(sed -nE 's/^([0-9]+) passed, ([0-9]+) failed, .*/\1 \2/p' "$results/simulation.txt")
  [[ -n $failed ]] || broken="The simulation died."
  if [[ -n ${LOCKSERVICE_SIMULATION_CONTROLS:-} ]]; then
    run_projects LockService.Simulation.Tests
    cat "$results/simulation-controls.txt"
  fi

  exit 0
fi

# A newer ZooKeeper than this machine's, if one can be had: the node inside is compared with it, and the fault suite breaks it.
jars=${LOCKSERVICE_ZOOKEEPER_JARS:-$repository/artifacts/zookeeper}

# Gets what the tests need beside the SDK.
prepare() {
  require_zookeeper && require_kazoo && require_curator && require_strace && require_libfaketime && require_node && require_python && require_go && require_promtool && require_chromium && require_peers || return 1
  require_deployment || return 1
  fetch_conda "$repository/artifacts/consul" consul consul=1.7.3 || true
  fetch_conda "$repository/artifacts/helm" helm kubernetes-helm || true
  if [[ -n $deploy ]]; then
    require_containers && fetch_conda "$repository/artifacts/deploy-tools" kubectl \
      kubernetes-client kubernetes-server etcd docker-compose syft "$(< "$repository/deploy/site/requirements.txt")" || return 1
  fi
  [[ -n ${LOCKSERVICE_ZOOKEEPER_JARS:-} ]] || fetch_zookeeper "$jars" || true
}

# publish AHEAD: makes the service that tests start, compiled ahead of time if AHEAD is true. That needs packages that others do not.
publish() {
  export LOCKSERVICE_TEST_SERVICE=$repository/artifacts/one/run/LockService.Api.dll
  until_deadline "$project_limit" dotnet publish "$repository/src/LockService.Api" --configuration Release --nologo --verbosity quiet -nodeReuse:false \
    --output "$repository/artifacts/one/run" --use-current-runtime --no-self-contained "-p:PublishReadyToRun=$1" \
    -p:OneAssembly=true "-p:ArtifactsPath=$repository/artifacts/one"
}

missing="The tests were not run: something they need is missing."
if ! require_dotnet; then
  broken=$missing
  exit 1
fi

# While they are built.
prepare &
preparing=$!
rm -rf "$results"
# Then the program that deploy/run.sh makes, of all projects as one: a name that two of them use may be ambiguous there.
if ! until_deadline "$project_limit" dotnet build "$repository/LockService.sln" --configuration Release --nologo --verbosity quiet -nodeReuse:false \
  || ! { publish true || publish false; }; then
  broken="The tests were not run: the build failed."
  exit 1
fi

if ! wait "$preparing"; then
  broken=$missing
  exit 1
fi

[[ -n ${LOCKSERVICE_ZOOKEEPER_JARS:-} ]] || has_jars "$jars" || jars=

# The fault suite is about what the service does when servers die, not about what ZooKeeper 3.8.0 loses then.
if [[ -z $jars ]]; then
  echo "The fault suite runs on this machine's ZooKeeper: no newer one could be had. Before 3.9.4 it may lose what it acknowledged, which the suite will find."
fi

if [[ -z $faults && ${CI:-} != true && ! -x $repository/artifacts/helm/bin/helm ]] && ! command -v helm > /dev/null; then
  echo "The test of the Helm chart is left out: Helm could not be had."
  filter+='&FullyQualifiedName!~Helm'
fi

if [[ -n $faults ]]; then
  run_projects LockService.FaultTests
elif [[ -n $deploy ]]; then
  filter=
  export LOCKSERVICE_PREVIOUS=${LOCKSERVICE_PREVIOUS:-$(git -C "$repository" tag --list 'v*' --no-contains HEAD --sort=-version:refname | head -n 1)}
  if [[ -z $LOCKSERVICE_PREVIOUS ]]; then
    echo "The update from the previous release is left out: there is no tag v* before this commit, and LOCKSERVICE_PREVIOUS is not set."
    filter='FullyQualifiedName!~previous_release'
  fi
  run_projects LockService.Deploy.Tests
else
  # The longest ones first, so that both processors have work to the end. A project that is not named here comes last.
  projects=(Api.Tests Recipes.Tests FaultTests ZooKeeper.Tests Client.Tests Clients.Tests Console.Tests Node.Tests)
  for project in "$repository"/tests/*.Tests/; do
    name=$(basename "$project")
    [[ " ${projects[*]} " == *" ${name#LockService.} "* ]] || projects+=("${name#LockService.}")
  done
  run_projects "${projects[@]/#/LockService.}"
fi

for report in "$results"/{lockctl,faults,faults-embedded,kills,controls,deploy}.txt; do
  [[ ! -e $report ]] || cat "$report"
done
