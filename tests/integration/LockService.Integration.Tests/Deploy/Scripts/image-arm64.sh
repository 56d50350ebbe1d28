source "$SCRIPTS/containers.sh"
# Only the build stage: there is no arm64 stand-in for the final stage, which only copies files.
build_image --build-arg TARGETARCH=arm64 --target build --tag lockservice-arm64
# The e_machine field of the ELF header must be AArch64.
prints 'b7 00' podman run --rm lockservice-arm64 od -An -tx1 -j18 -N2 /app/libe_sqlite3.so
# The emulator uses the cross toolchain's C library.
prints "$VERSION" podman run --rm --volume "$(command -v qemu-aarch64-static):/qemu:ro" lockservice-arm64 \
  /qemu -L /usr/aarch64-linux-gnu /app/lockservice --version
