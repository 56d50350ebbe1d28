chart=$REPOSITORY/deploy/helm
for values in "$SCRIPTS"/../Values/*.yaml; do
  helm lint --strict --kube-version 1.30.0 "$chart" --values "$values"
  helm template --kube-version 1.30.0 --namespace shop locks "$chart" --values "$values" > "$(basename "$values")"
done
fails_with 'Configure authentication' helm template --kube-version 1.30.0 locks "$chart"

grep -F "image: \"lockservice:$VERSION\"" anonymous.yaml
grep 'AllowedHosts.*,locks.shop.svc,' anonymous.yaml
[[ $(grep -c 'scheme: HTTPS' keys-and-tls.yaml) == 3 ]]
[[ $(sed -n 's/^kind: //p' own-zookeeper.yaml | sort | xargs) == 'Deployment PodDisruptionBudget Service' ]]
grep 'MaxConnections, value: "1000000"' large.yaml
grep 'ZooKeeperMegabytes, value: "4096"' large.yaml
grep 'Xmx4096m' large.yaml

# docs/reference/settings.md is generated from the code, so it lists every valid setting.
settings=$(grep -ohE 'LockService__\w+' ./*.yaml | sort -u)
for setting in $settings; do
  grep -qw "$setting" "$REPOSITORY/docs/reference/settings.md" || { echo "The service has no setting $setting."; exit 1; }
done

sed -n '/^  groups:/,/^---/s/^  //p' monitored.yaml > rules.yaml
prints "$(grep -c -- '- alert:' "$chart/alerts.yaml") rules found" promtool check rules rules.yaml
grep -F 'runbook_url: https://docs.example/troubleshooting/#deadletters' rules.yaml
