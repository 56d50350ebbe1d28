cd "$REPOSITORY" || exit
actionlint .github/workflows/*.yml
