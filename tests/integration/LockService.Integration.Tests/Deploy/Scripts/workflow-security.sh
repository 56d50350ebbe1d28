cd "$REPOSITORY" || exit
zizmor --offline --config .github/zizmor.yml .github/dependabot.yml .github/workflows/*.yml
