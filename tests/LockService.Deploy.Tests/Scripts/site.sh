"$repository/deploy/site/build.sh"
grep -F 'id="lockservicedown"' "$repository/artifacts/site/troubleshooting/index.html"
