# syntax=docker/dockerfile:1

# Built in the repository: docker build -t lockservice .
# The compiler runs on the builder's own platform, and the last stage runs nothing. So an image for another platform needs no emulator.
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:10.0 AS build
ARG TARGETARCH
WORKDIR /source
# .dockerignore lists what the build needs.
COPY . .
# Compiled ahead of time, so that the first seconds after a start are faster. Compressed and not trimmed: it is the same code that the tests run.
RUN --mount=type=cache,target=/root/.nuget/packages \
    dotnet publish src/LockService.Api --configuration Release --arch "$TARGETARCH" --output /app --self-contained --disable-build-servers \
    -p:OneAssembly=true -p:PublishReadyToRun=true -p:PublishReadyToRunComposite=false -p:PublishSingleFile=true -p:EnableCompressionInSingleFile=true
# Where the service keeps its state with LockService__Store=embedded. The image has no shell that could make it there.
# COPY keeps the mode only of what is inside a directory.
RUN mkdir -p -m 700 /state/data

# Ubuntu's parts that .NET needs and nothing else: no shell, no package manager, no root.
FROM mcr.microsoft.com/dotnet/runtime-deps:10.0-noble-chiseled
ARG VERSION=0.1.0
ARG REVISION
LABEL org.opencontainers.image.title="LockService" \
      org.opencontainers.image.description="Locks, counters, queues and leader election over HTTP, on Apache ZooKeeper" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION" \
      org.opencontainers.image.licenses="MIT" \
      org.opencontainers.image.base.name="mcr.microsoft.com/dotnet/runtime-deps:10.0-noble-chiseled"

WORKDIR /app
COPY --from=build /app ./
# Scanners do not look into the program. This tells them its packages and its runtime, for the SBOM.
COPY --from=build /source/artifacts/bin/LockService.Api/*/LockService.Api.deps.json /usr/share/lockservice/
# Not declared as a volume: Docker would give each container a new one, and the service could not warn that its state goes with the container.
COPY --from=build --chown=$APP_UID:$APP_UID /state/ /
# The time zones that schedules and rate limits name.
COPY --from=build /usr/share/zoneinfo /usr/share/zoneinfo

# A container is reached from outside, and seldom alone. So it needs to be told two things to start:
# - where the state is: the servers in LockService__ZooKeeper, or LockService__Store=embedded for a single instance with a volume for /data;
# - who may call: a file of principals, LockService__KeyFile=/keys/principals.json with a volume for /keys (docs/security.md), or
#   LockService__Anonymous=true if nobody but friends can reach it, and LockService__AllowedHosts with the name by which they call it.
ENV ASPNETCORE_URLS=http://0.0.0.0:8080 \
    DOTNET_EnableDiagnostics=0 \
    LockService__LogFormat=json \
    LockService__Store=zookeeper \
    LockService__DataDirectory=/data
EXPOSE 8080
STOPSIGNAL SIGTERM

# The image brings this user; nothing in /app needs to be written.
USER $APP_UID

HEALTHCHECK --interval=30s --timeout=10s --start-period=30s CMD ["/app/LockService.Api", "health"]
ENTRYPOINT ["/app/LockService.Api"]
