# Runs tests/run.sh in a tree with stand-ins for the build, the installation and the test executables.
mkdir -p tests bin
cp "$REPOSITORY"/tests/{run,summary}.sh tests

for program in bin/dotnet bin/unshare tests/prerequisites.sh tests/build-native.sh; do
  stand_in "$program" true
done
stand_in bin/id 'echo 0'

# A suite has $PASSED tests that pass. It skips the test $SKIPPED, unless the filter leaves that test out.
suite=$(
  cat << 'END'
total=$PASSED minimum=0
[[ -z $SKIPPED || $* == *"FullyQualifiedName!~$SKIPPED"* ]] || total=$((total + 1))
while (($# > 0)); do
  case $1 in
    --results-directory) directory=$2 ;;
    --report-trx-filename) file=$2 ;;
    --minimum-expected-tests) minimum=$2 ;;
  esac
  shift
done
echo "<ResultSummary outcome=\"Completed\"><Counters total=\"$total\" executed=\"$PASSED\" passed=\"$PASSED\" />" > "$directory/$file"
((total >= minimum))
END
)
for project in LockService.{Cli,Integration}.Tests; do
  stand_in "artifacts/bin/$project/debug/$project" "$suite"
done

# run VARIABLE=VALUE...
run() { env -i PATH="$PWD/bin:$PATH" CI=true PASSED=1 "$@" tests/run.sh --part tools; }

prints '3 passed, 0 failed, 0 skipped' run
fails_with 'no test was executed' run PASSED=0
prints '3 skipped' run SKIPPED=hidepid CI=
fails_with 'CI allows no skipped tests' run SKIPPED=hidepid
fails_with 'CI allows no skipped tests' run SKIPPED=of_another_user

stand_in bin/unshare false
prints 'Leaving out the test of hidepid' run SKIPPED=hidepid
stand_in bin/id 'echo 1000'
prints 'Leaving out the tests with processes of another user' run SKIPPED=of_another_user

# The fault run is selected by its name. The other tests of its suite must not hide that the name matches nothing.
faults=artifacts/bin/LockService.Verification.Tests/release/LockService.Verification.Tests
stand_in $faults "$suite"
prints '3 passed' env -i PATH="$PWD/bin:$PATH" PASSED=1 tests/run.sh --faults
stand_in $faults "[[ \$* != *Name~FaultSuiteTests* ]] || PASSED=0; $suite"
fails_with '2 passed, 1 failed' env -i PATH="$PWD/bin:$PATH" PASSED=1 tests/run.sh --faults

stand_in bin/dotnet false
fails_with 'a step outside the tests' run
