cd "$REPOSITORY" || exit
actionlint .github/workflows/*.yml

# Every part of the integration tier has a job.
parts=$(sed -n '/^part_of/,/^}/s/.* echo \(.*\) ;;/\1/p' tests/run.sh | sort)
[[ -n $parts ]]
diff <(echo "$parts") <(sed -n 's/^ *part: \[\(.*\)]/\1/p' .github/workflows/ci.yml | tr -s ', ' '\n' | sort)
