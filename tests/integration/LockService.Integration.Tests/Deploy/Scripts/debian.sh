source "$SCRIPTS/machine.sh"
echo "Figure: the executable is $(($(stat -c %s "$packages/lockservice") / 1000000)) MB."
prints .dbg tar -tf "$packages"/lockservice-symbols-*.tar.gz
for archive in "$packages"/*.tar.gz; do
  tar -tf "$archive" ./licenses/{LICENSE,THIRD-PARTY-NOTICES{,.Microsoft.NETCore.App}.txt}
  [[ $archive == */lockctl-* ]] || tar -tf "$archive" ./licenses/THIRD-PARTY-NOTICES.Microsoft.AspNetCore.App.txt
done
lintian --allow-root --fail-on error "$packages"/{lockservice,lockctl}_*.deb

# The release's archive, installed and run by a user, with the embedded store.
cp -r "$packages" root/packages
machine useradd --create-home user
as_user() { machine systemd-run --quiet --uid user --working-directory /home/user "$@"; }
as_user --pipe sh /packages/install.sh lockservice
ls root/home/user/.local/share/doc/lockservice/{LICENSE,THIRD-PARTY-NOTICES.txt}
as_user --unit own /home/user/.local/bin/lockservice
eventually as_user --pipe /home/user/.local/bin/lockservice health
machine curl -fsS -o /dev/null localhost:8080/openapi.json
machine systemctl stop own
rm root/home/user/.local/lib/lockservice/libe_sqlite3.so
fails_with "needs SQLite's library" as_user --pipe /home/user/.local/bin/lockservice

# The manual's installation for a system without apt.
machine sh artifacts/packages/install.sh --prefix /usr lockservice
machine useradd --system lockservice
cp "$REPOSITORY/deploy/lockservice.service" root/etc/systemd/system/
machine systemctl enable --now lockservice
eventually machine lockservice health
