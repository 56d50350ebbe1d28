#!/usr/bin/env bash
# Adds up the TRX result files in the given directories, for tests/run.sh and .ci/run.
#
#   tests/summary.sh STATUS DIRECTORY...      STATUS is the caller's exit status so far
#
# The last line is "N passed, N failed, N skipped". A project that crashed or hung counts as one failed test, and so does a non-zero
# STATUS that no test explains, such as a build error. Fails if anything failed, if no test ran, or if CI=true and a test was skipped.
set -u
shopt -s nullglob

status=$1
shift
passed=0 failed=0 skipped=0

# counter NAME FILE
counter() {
  local value
  value=$(sed -n "s/.*<Counters.* $1=\"\([0-9]*\)\".*/\1/p" "$2")
  echo "${value:-0}"
}

# list LABEL OUTCOME FILE
list() {
  sed -n "/<UnitTestResult .* outcome=\"$2\"/s/.* testName=\"\([^\"]*\)\".*/$1: \1/p" "$3"
}

# messages FILE: prints each failed test's name and the beginning of its error message.
messages() {
  awk -v limit=25 '
    /<UnitTestResult / {
      failed = / outcome="Failed"/
      name = $0
      sub(/.* testName="/, "", name)
      sub(/".*/, "", name)
    }
    failed && sub(/.*<Message>/, "") { print "\n--- " name; printing = 1; lines = 0 }
    printing {
      last = sub(/<\/Message>.*/, "")
      if (++lines <= limit) print substr($0, 1, 400)
      if (lines == limit + 1) print "[The rest is in " FILENAME ".]"
      if (last) printing = failed = 0
    }
  ' "$1" | sed 's/&#xD;//g; s/&lt;/</g; s/&gt;/>/g; s/&quot;/"/g; s/&amp;/\&/g'
}

# CI shows only the end of the output, so the error messages are repeated here.
for directory; do
  for file in "$directory"/*.trx; do
    messages "$file"
  done
done

echo
for directory; do
  for file in "$directory"/*.trx; do
    list Failed Failed "$file"
    list Skipped NotExecuted "$file"
    failures=$(counter failed "$file")
    if [[ $failures -eq 0 ]] && ! grep -q '<ResultSummary outcome="Completed"' "$file"; then
      echo "Failed: $(basename "$file" .trx) crashed, hung or did not start."
      failures=1
    fi
    passed=$((passed + $(counter passed "$file")))
    failed=$((failed + failures))
    # The file's own count of skipped tests is always 0.
    skipped=$((skipped + $(counter total "$file") - $(counter executed "$file")))
  done
done

if [[ $failed -eq 0 && $status -ne 0 ]]; then
  echo "Failed: a step outside the tests (installation, build or formatting); see above."
  failed=1
elif [[ $failed -eq 0 && $passed -eq 0 ]]; then
  echo "Failed: no test was executed."
  failed=1
fi

[[ $skipped -eq 0 || ${CI:-} != true ]] || echo "Failed: CI allows no skipped tests. If a test cannot run here, leave it out in tests/run.sh."
echo "$passed passed, $failed failed, $skipped skipped"
[[ $failed -eq 0 && ($skipped -eq 0 || ${CI:-} != true) ]]
