cd "$REPOSITORY" || exit
actionlint .github/workflows/*.yml

# The nightly workflow runs tests/oldest-sdk.sh in the dev container.
grep -F "/sdk:$(jq -r .sdk.version global.json) " .devcontainer/Dockerfile

# Every part of the integration tier has a job.
parts=$(sed -n '/^part_of/,/^}/s/.* echo \(.*\) ;;/\1/p' tests/run.sh | sort)
[[ -n $parts ]]
diff <(echo "$parts") <(sed -n 's/^ *part: \[\(.*\)]/\1/p' .github/workflows/ci.yml | tr -s ', ' '\n' | sort)
