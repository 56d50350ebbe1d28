"$REPOSITORY/tests/build-revision.sh" "${1:?LOCKSERVICE_PREVIOUS names no revision}"
