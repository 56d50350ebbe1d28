source "$scripts/containers.sh"
# There is no stand-in for the last stage on that platform. It only copies.
build_image --build-arg TARGETARCH=arm64 --target build --tag lockservice-arm64
for file in LockService.Api libe_sqlite3.so; do
  # The machine in the ELF header: AArch64.
  prints 'b7 00' podman run --rm lockservice-arm64 od -An -tx1 -j18 -N2 "/app/$file"
done
