git -C "$REPOSITORY" archive "${1:?LOCKSERVICE_PREVIOUS names no revision}" | tar -x
rm -rf "$REPOSITORY/artifacts/previous"
dotnet publish src/LockService.Api --configuration Release --output "$REPOSITORY/artifacts/previous" --verbosity quiet --disable-build-servers
