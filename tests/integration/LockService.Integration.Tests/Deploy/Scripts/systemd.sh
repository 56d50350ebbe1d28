# Follows the manual under a real systemd, from the installation to the purge.
source "$SCRIPTS/machine.sh"
settings=root/etc/lockservice/environment

# follow PAGE HEADING VARIABLE=VALUE...: runs the manual's commands. The packages have already been built.
follow() {
  local commands
  commands=$(example "operations/$1.md" "$2" | grep -v '^deploy/package.sh') || return
  machine "${@:3}" sh -ec "$commands"
}
check() { follow deployment 'Check the settings'; }
get() { machine curl -fsS --retry 60 --retry-delay 1 "localhost:8080/v1/$1" "${@:2}"; }
post() { get "$1" --json "$2" -H "Idempotency-Key: $(</proc/sys/kernel/random/uuid)"; }
property() { machine systemctl show lockservice --value --property "$1"; }
journal() { machine journalctl -u lockservice -o cat "$@"; }

echo '--- Installation'
follow deployment systemd
machine sh -c 'apt-get install ./artifacts/packages/lockctl_*.deb'
machine systemd-analyze verify --recursive-errors=no lockservice.service
grep -q Polly.Core root/usr/share/doc/lockservice/copyright
cp "$settings" default-settings
eventually machine lockservice health

echo '--- The check sees what the service would see'
# set_only SETTING...
set_only() { printf 'LockService__%s\n' "$@" > "$settings"; }
prints 'embedded store at /var/lib/lockservice.' check
[[ $(check) != *'does not read'* ]]
prints 'does not read /etc/lockservice/environment' machine lockservice check
set_only KeyFile=/etc/lockservice/missing.json
fails_with missing.json check
set_only AuditFile=/var/log/lockservice/audit.log
check
machine install -d -o lockservice /srv/elsewhere
set_only AuditFile=/srv/elsewhere/audit.log
fails_with 'the file system is read-only' check
set_only DataDirectory=/srv/elsewhere
fails_with 'the file system is read-only' check

echo '--- Priorities in the journal'
fails_with failed machine systemctl restart lockservice
eventually prints 'the file system is read-only' journal -p err
set_only Store=zookeeper ZooKeeper=127.0.0.1:2181
machine systemctl restart lockservice
eventually prints 'An outage began' journal -p err
journal -p warning | jq -Rne '[inputs | fromjson? | .LogLevel] | unique == ["Error", "Warning"]'
journal -p info..info | jq -Rne '[inputs | fromjson? | .LogLevel] | unique == ["Information"]'
# Output that goes elsewhere has no prefix, although the process inherits JOURNAL_STREAM.
machine systemd-run --quiet --wait sh -c '! lockservice --no-such-setting=1 2> /root/errors'
grep '^lockservice: ' root/root/errors
cp default-settings "$settings"
machine systemctl restart lockservice

# restores_backup_taken_under_load DATA_DIRECTORY NAME
restores_backup_taken_under_load() {
  local before after last restored file token
  count() { get "counters/$1" | jq -e .value; }
  exceeds() { (($(count "$1") > $2)); }
  post "locks/$2/acquire" '{"ttlMs":600000}'
  post "counters/$2/increment" '{}'
  machine systemd-run --quiet --unit load -p StandardOutput=null \
    curl -s --parallel --parallel-max 8 --json '{}' "localhost:8080/v1/counters/$2/increment#[1-100000000]"
  eventually exceeds "$2" 1000
  before=$(count "$2")
  file=$(follow backup-and-restore 'Back up under systemd' data="$1" | grep -o '/var/.*\.backup')
  after=$(count "$2")
  eventually exceeds "$2" "$after"
  machine systemctl stop load
  last=$(count "$2")
  token=$(post "locks/$2-later/acquire" '{"ttlMs":1000}' | jq -e .fencingToken)

  # A restore that fails must not start an empty store.
  fails_with missing follow backup-and-restore 'Restore under systemd' data="$1" file=/missing ttl=1
  [[ $(property ActiveState) == inactive && $(property UnitFileState) == disabled ]]
  follow backup-and-restore 'Restore under systemd' data="$1" file="$file" ttl=1

  restored=$(count "$2")
  echo "Figure: under systemd, a counter went from $before to $after during a backup of $1, and was restored from $last to $restored."
  ((before <= restored && restored <= after))
  post "locks/$2/acquire" '{}' | jq -e ".fencingToken > $token"
}

echo '--- Backup and restore'
restores_backup_taken_under_load /var/lib/lockservice first

echo '--- Scheduled backups delete only old backups, and only after a success'
backups=root/var/backups/lockservice
touch -d '16 days ago' "$backups"/{old.backup,restored-tokens}
fails_with failed follow backup-and-restore 'Schedule backups' data=/srv/elsewhere
prints lockservice-backup machine systemctl --failed
[[ -e $backups/old.backup ]]
follow backup-and-restore 'Schedule backups' data=/var/lib/lockservice
kept=("$backups"/*.backup)
[[ ${#kept[@]} -ge 2 && ! -e $backups/old.backup && -s $backups/restored-tokens ]]
prints lockservice-backup machine systemctl list-timers
machine systemctl disable --now lockservice-backup.timer

echo "--- On a ZooKeeper server, the backup fails unless the server belongs to a quorum"
follow backup-and-restore 'Schedule backups of an ensemble'
machine systemd-run --quiet --unit zookeeper \
  systemd-socket-activate --listen 127.0.0.1:2181 --accept --inetd sh -c 'head -c 4 > /dev/null; cat /root/srvr'
echo 'Mode: follower' > root/root/srvr
eventually machine systemctl start lockservice-backup
echo 'This ZooKeeper instance is not currently serving requests' > root/root/srvr
fails_with failed machine systemctl start lockservice-backup
machine systemctl stop zookeeper

echo '--- A crash and an upgrade keep the leases and the settings'
lease=$(post locks/kept/acquire '{"ttlMs":3600000}' | jq -c '{leaseId}')
process=$(property MainPID)
is_restarted() { [[ $(property MainPID) != "$process" ]] && machine lockservice health; }
machine systemctl kill --signal KILL lockservice
eventually is_restarted
process=$(property MainPID)
echo LockService__MaxWaiters=500 >> "$settings"
machine sh -c 'dpkg --install artifacts/packages/lockservice_*.deb'
eventually is_restarted
grep MaxWaiters "$settings"
post locks/kept/renew "$lease"

echo '--- A data disk'
mkdir root/disk
echo '/disk /mnt/data none bind,noauto' >> root/etc/fstab
machine sh -c 'systemctl daemon-reload && systemctl start /mnt/data'
follow deployment 'Use a data disk'
post locks/kept/renew "$lease"
prints 'embedded store at /mnt/data/lockservice.' check
restores_backup_taken_under_load /mnt/data/lockservice second

echo "--- The guide's consumer acknowledges a message that it finishes during a shutdown"
sed -n '/not run: a systemd unit/,/^WantedBy/p' "$REPOSITORY/docs/guides/lockctl.md" | tail -n +3 > root/etc/systemd/system/emails.service
install -D /dev/stdin root/opt/mail/send.sh << 'END'
#!/bin/sh
echo started >> /var/mail/sent
while [ -e /run/until-shutdown ]; do sleep 0.2; done
# Long enough for the service to stop, if nothing holds it back.
sleep 3
echo finished >> /var/mail/sent
END
machine systemd-run --quiet --unit running -p RuntimeDirectory=until-shutdown -p Type=exec sleep infinity
machine systemctl start emails
post queues/emails/enqueue '{"body":"hello"}'
eventually grep -s started root/var/mail/sent
restart_machine
grep finished root/var/mail/sent
get queues/emails | jq -e '.ready == 0 and .leased == 0 and .delayed == 0'
get counters/second

echo '--- Port 443'
follow security 'Use your own certificate authority' host=localhost
# Current Python verifies with this flag.
machine openssl verify -x509_strict -purpose sslserver -CAfile ca.crt tls.crt
machine mv tls.crt tls.key /etc/lockservice
machine lockservice new-key admin > key
sed -n 2p key | jq '{principals: [.permissions = ["admin *"]]}' > root/etc/lockservice/principals.json
follow deployment 'Listen on port 443'
check
eventually machine curl -fsS --cacert ca.crt --oauth2-bearer "$(head -n 1 key)" https://localhost/v1/counters/second

echo '--- The check finds credentials, by their path and by %d'
machine mv /etc/lockservice/{tls.key,principals.json} /root
printf '%s\n' '[Service]' LoadCredential={tls.key:/root/tls.key,keys:/root/principals.json} Environment=LockService__KeyFile=%d/keys \
  > root/etc/systemd/system/lockservice.service.d/credentials.conf
sed -i '/KeyFile/d; s|/etc/lockservice/tls.key|/run/credentials/lockservice.service/tls.key|' "$settings"
machine systemctl daemon-reload
check
machine systemctl restart lockservice

echo '--- A purge stops the service and keeps the state'
machine dpkg --purge lockservice
[[ $(property ActiveState) == inactive && $(property LoadState) == not-found ]]
[[ ! -e root/usr/lib/lockservice && ! -e $settings && ! -L root/etc/systemd/system/multi-user.target.wants/lockservice.service ]]
[[ -d root/var/lib/lockservice && -s root/disk/lockservice/map.db ]]
