source "$SCRIPTS/containers.sh"
"$REPOSITORY/tests/build-native.sh"
cp -r "$REPOSITORY/artifacts/native" packages
echo "Figure: the executable is $(($(stat -c %s packages/lockservice) / 1000000)) MB."
prints .dbg tar -tf packages/lockservice-symbols-*.tar.gz
for archive in packages/*.tar.gz; do
  tar -tf "$archive" ./licenses/{LICENSE,THIRD-PARTY-NOTICES{,.Microsoft.{NETCore,AspNetCore}.App}.txt}
done

# The container has no .NET and does not run systemd, so the test runs the unit's command directly, with the unit's user and environment.
# The unit's sandbox is therefore not in effect, and neither is its higher limit on open files.
podman run --rm --interactive --network none --volume "$PWD/packages:/packages:ro" tests-debian bash -eux << 'END'
dpkg --install /packages/lockservice_*.deb
grep -q Polly.Core /usr/share/doc/lockservice/copyright
systemd-analyze verify --recursive-errors=no lockservice.service
systemctl enable lockservice
unit() { sed -n "s/^$1=//p" /usr/lib/systemd/system/lockservice.service; }
install -d -m 700 -o "$(unit User)" "/var/lib/$(unit StateDirectory)"
as_service="setpriv --reuid $(unit User) --regid $(unit User) --clear-groups"
as_user="setpriv --reuid nobody --regid nogroup --clear-groups env -C /home/user HOME=/home/user"
install -d -o nobody /home/user
$as_service env $(unit Environment) $(unit ExecStart) &
curl -fs --retry 300 --retry-delay 1 --retry-all-errors -X POST localhost:8080/v1/counters/visits/increment
$as_user lockservice health
kill $!
wait $!

# The release's archive, installed and run by a user, with the embedded store.
$as_user sh /packages/install.sh lockservice
ls /home/user/.local/share/doc/lockservice/{LICENSE,THIRD-PARTY-NOTICES.txt}
$as_user .local/bin/lockservice &
curl -fs --retry 300 --retry-delay 1 --retry-all-errors -o /dev/null localhost:8080/readyz
curl -fsS -o /dev/null localhost:8080/openapi.json
kill $!
wait $!
rm /home/user/.local/lib/lockservice/libe_sqlite3.so
$as_user .local/bin/lockservice 2>&1 | grep "needs SQLite's library"

echo LockService__MaxWaiters=5 >> /etc/lockservice/environment
dpkg --install /packages/lockservice_*.deb
grep MaxWaiters /etc/lockservice/environment
dpkg --purge lockservice
[[ ! -e /usr/lib/lockservice && ! -e /etc/lockservice && -n $(ls /var/lib/lockservice) ]]
END
