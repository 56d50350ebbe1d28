# systemd looks whether the program is there. debian.sh verifies the unit as it is installed.
sed 's|^ExecStart=.*|ExecStart=/bin/true|' "$repository/deploy/lockservice.service" > lockservice.service
# With this option a line that systemd would ignore is an error.
systemd-analyze verify --recursive-errors=no ./lockservice.service
# An exposure of 2.0 at most, of 10.
systemd-analyze security --offline=true --threshold=20 ./lockservice.service
