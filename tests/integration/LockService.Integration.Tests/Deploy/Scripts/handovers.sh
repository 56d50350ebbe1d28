# The arguments are the audit logs of two instances that have passed one lock back and forth.
echo "$1" > instance-1.log
echo "$2" > instance-2.log
eval "$(sed -n '/^grep .*nightly-report/,/^```/p' "$REPOSITORY/docs/operations/runbook.md" | sed '$d')" > found
cat found

# Grants and releases alternate, and none is missing.
[[ $(grep -oE 'was (granted|released)' found | uniq | wc -l) == $(cat instance-*.log | wc -l) ]]
