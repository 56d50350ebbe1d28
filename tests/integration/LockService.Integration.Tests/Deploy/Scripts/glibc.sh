# install_with SCRIPT: runs install.sh where getconf is that script. There are no packages, so it fails after the check at the latest.
install_with() {
  printf '#!/bin/sh\n%s\n' "$1" > ./getconf
  chmod +x getconf
  PATH=$PWD:$PATH sh "$REPOSITORY/deploy/install.sh" --prefix prefix
}

for version in 2.5 2.17 2.33; do
  fails_with "this system has glibc $version." install_with "echo glibc $version"
done
fails_with musl install_with 'exit 1'
for version in 2.34 2.40 2.41.9000 3.0; do
  fails_with 'could not get SHA256SUMS' install_with "echo glibc $version"
done
