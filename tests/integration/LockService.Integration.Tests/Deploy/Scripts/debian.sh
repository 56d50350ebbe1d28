source "$SCRIPTS/containers.sh"
"$REPOSITORY/tests/build-native.sh"
cp -r "$REPOSITORY/artifacts/native" packages
echo "Figure: the executable is $(($(stat -c %s packages/lockservice) / 1000000)) MB."
prints .dbg tar -tf packages/lockservice-symbols-*.tar.gz

# The container has no .NET and does not run systemd, so the test runs the unit's command directly, with the unit's user and environment.
podman run --rm --interactive --network none --volume "$PWD/packages:/packages:ro" tests-debian bash -eux << 'END'
dpkg --install /packages/lockservice_*.deb
systemd-analyze verify --recursive-errors=no lockservice.service
systemctl enable lockservice
unit() { sed -n "s/^$1=//p" /usr/lib/systemd/system/lockservice.service; }
install -d -m 700 -o "$(unit User)" "/var/lib/$(unit StateDirectory)"
setpriv --reuid "$(unit User)" env $(unit Environment) $(unit ExecStart) &
curl -fs --retry 300 --retry-delay 1 --retry-all-errors -X POST localhost:8080/v1/counters/visits/increment
lockservice health
kill $!
wait $!

# The release's archive, with the embedded store.
sh /packages/install.sh --prefix /opt/own lockservice
/opt/own/bin/lockservice &
curl -fs --retry 300 --retry-delay 1 --retry-all-errors -o /dev/null localhost:8080/readyz
curl -fsS -o /dev/null localhost:8080/openapi.json
kill $!
wait $!
rm /opt/own/lib/lockservice/libe_sqlite3.so
/opt/own/bin/lockservice 2>&1 | grep "needs SQLite's library"

echo LockService__MaxWaiters=5 >> /etc/lockservice/environment
dpkg --install /packages/lockservice_*.deb
grep MaxWaiters /etc/lockservice/environment
dpkg --purge lockservice
[[ ! -e /usr/lib/lockservice && ! -e /etc/lockservice && -n $(ls /var/lib/lockservice) ]]
END
