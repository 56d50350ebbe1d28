"$REPOSITORY/deploy/site/build.sh"
grep -F 'id="lockservicedown"' "$REPOSITORY/artifacts/site/operations/troubleshooting/index.html"
