# step NAME DIRECTORY: runs the commands of a step of the release workflow, as GitHub does.
step() {
  awk -v name="- name: $1$" '$0 ~ name { found = 1 } inside && !/^          / { exit } inside; found && /run: \|/ { inside = 1 }' \
    "$REPOSITORY/.github/workflows/release.yml" > step.sh
  [[ -s step.sh ]] && env --chdir "$2" bash -e "$PWD/step.sh"
}

# Creates the artifacts that the job "publish" downloads.
download() {
  rm -rf image packages
  mkdir image packages
  echo 'an image' > image/image.tar
  PATH=$PWD/bin:$PATH step 'Build the image' image
  echo 'a package' > packages/lockctl.tar.gz
  (cd packages && sha256sum lockctl.tar.gz > SHA256SUMS)
}

mkdir bin
ln -s /bin/true bin/docker

download
step 'Add the image to the packages' packages
prints 'lockservice-image.oci.tar: OK' env --chdir packages sha256sum --check SHA256SUMS

for file in packages/lockctl.tar.gz image/image.tar; do
  download
  truncate --size 4 $file
  fails_with "${file#*/}: FAILED" step 'Add the image to the packages' packages
done
