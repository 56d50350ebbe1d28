# The volumes are named after the StatefulSet, and selectors are immutable. A change to either breaks the upgrade of existing releases.
chart=$REPOSITORY/deploy/helm
everything=settings.Anonymous=true,ingress.enabled=true,ingress.host=a,serviceMonitor.enabled=true,prometheusRule.enabled=true
render() { helm template --kube-version 1.30.0 --namespace default "$@" > rendered.yaml; }
objects() { awk '/^kind:/ { kind = $2 } /^  name:/ { print kind, $2 }' rendered.yaml | sort; }

# is_named SERVICE ZOOKEEPER RELEASE OPTION...: checks the names of the objects, and the references to them.
is_named() {
  render "$3" "$chart" --set "$everything" "${@:4}"
  diff <(objects | cut -d ' ' -f 2 | sort -u) <(printf '%s\n' "$1" "$2"{,-0,-1,-2} | sort)
  grep -F "service: { name: $1," rendered.yaml
  grep -F ",$1.default.svc," rendered.yaml
  grep -F "\"$2-0:2181," rendered.yaml
  diff <(grep -o 'job="[^"]*' rendered.yaml | sort -u) <(printf 'job="%s\n' "$1" "$2" | sort)
  grep -qF "persistentvolumeclaim=~\"data-$2-" rendered.yaml
}

is_named lockservice{,-zookeeper} lockservice
is_named shop-lockservice{,-zookeeper} shop
is_named shop-locks{,-zookeeper} shop --set nameOverride=locks
is_named locks{,-zookeeper} shop --set fullnameOverride=locks
longest=$(printf 'a%.0s' {1..53})
is_named "$longest-lockservi" "${longest:0:42}-zookeeper" "$longest"

for label in helm.sh/chart app.kubernetes.io/{name,instance,component,version,managed-by}; do
  [[ $(grep -c "^    $label: " rendered.yaml) == $(objects | wc -l) ]]
done

# As a dependency, twice, of the chart that Helm generates.
helm create shop
cp -r "$chart" shop/charts/lockservice
cat >> shop/Chart.yaml << END
dependencies:
  - { name: lockservice, version: $VERSION, condition: lockservice.enabled }
  - { name: lockservice, version: $VERSION, alias: second }
END
cat >> shop/values.yaml << END
global: { region: north }
lockservice: { enabled: true, settings: { Anonymous: true } }
second: { settings: { Anonymous: true } }
END
fails_with schema render shop ./shop --set second.zookeeper.replicas=5
render shop ./shop --set second.replicas=null
[[ $(grep -c '^  replicas: 2' rendered.yaml) == 1 ]]
[[ -z $(objects | uniq -d) ]]
[[ $(objects | sed -n 's/^Deployment //p' | xargs) == 'shop shop-lockservice shop-second' ]]
diff <(sed -n 's|app.kubernetes.io/||g; s/^ *\(selector\|matchLabels\): { name/{ name/p' rendered.yaml | sort -u) - << END
{ name: "lockservice", instance: "shop", component: server }
{ name: "lockservice", instance: "shop", component: zookeeper }
{ name: "second", instance: "shop", component: server }
{ name: "second", instance: "shop", component: zookeeper }
END
