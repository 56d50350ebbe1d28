# systemd checks that the executable exists. systemd.sh runs the unmodified unit after installing the package.
sed 's|^ExecStart=.*|ExecStart=/bin/true|' "$REPOSITORY/deploy/lockservice.service" > lockservice.service
# With this option, a line that systemd would ignore is an error.
systemd-analyze verify --recursive-errors=no ./lockservice.service
# The exposure score must be at most 2.0 out of 10.
systemd-analyze security --offline=true --threshold=20 ./lockservice.service
