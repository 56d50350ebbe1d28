git -C "$repository" archive "${1:?LOCKSERVICE_PREVIOUS names no revision}" | tar -x
rm -rf "$repository/artifacts/previous"
dotnet publish src/LockService.Api --configuration Release --output "$repository/artifacts/previous" --verbosity quiet --disable-build-servers -p:OneAssembly=true
