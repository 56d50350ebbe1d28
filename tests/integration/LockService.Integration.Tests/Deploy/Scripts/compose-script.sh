# If Docker's engine cannot see the checkout, it mounts an empty directory in place of the script.
mkdir wait-for-data.sh
shell=$(sed -n 's|^ *entrypoint: \[\(\w*\), /wait-for-data.sh,.*|\1|p' "$REPOSITORY/deploy/compose.yaml")
LC_ALL=C fails_with 'wait-for-data.sh: Is a directory' "$shell" "$PWD/wait-for-data.sh" true
