# A real API server validates and stores the manifests. There are no nodes, so Podman runs the containers from the stored specs.
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=tests -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt 2> /dev/null
token=$(openssl rand -hex 16)
echo "$token,tests,tests,system:masters" > tokens
etcd=http://127.0.0.1:$OTHER_PORT
etcd --listen-client-urls "$etcd" --advertise-client-urls "$etcd" --listen-peer-urls http://127.0.0.1:0 --log-level error &
eventually curl -fs "$etcd/health"
kube-apiserver --etcd-servers "$etcd" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$PORT" --endpoint-reconciler-type none \
  --tls-cert-file tls.crt --tls-private-key-file tls.key --token-auth-file tokens --authorization-mode RBAC --service-cluster-ip-range 10.0.0.0/24 \
  --service-account-issuer https://127.0.0.1 --service-account-key-file tls.key --service-account-signing-key-file tls.key 2> >(grep -v '^[IW]') &
export KUBECONFIG=$PWD/config KUBECACHEDIR=$PWD/cache
kubectl config set-cluster tests --server "https://127.0.0.1:$PORT" --certificate-authority tls.crt
kubectl config set-credentials tests --token "$token"
kubectl config set-context tests --cluster tests --user tests --namespace lockservice
kubectl config use-context tests
eventually kubectl get --raw /readyz

# The Prometheus Operator's custom resources, without their schemas.
for kind in ServiceMonitor PrometheusRule; do
  kubectl create -f - << END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ${kind,,}s.monitoring.coreos.com }
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: { kind: $kind, plural: ${kind,,}s }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }]
END
  eventually kubectl get "${kind,,}s"
done

$AS_USER "$SERVICE" new-key admin > key
sed -n '2s/\(.*\)\[\]}/{"principals":[\1["admin *"]}]}/p' key > principals.json
ln -s "$REPOSITORY/deploy" deploy
eval "$(example operations/deployment.md Kubernetes)"

# A violation of the namespace's pod security level is reported as a warning.
for values in "$SCRIPTS"/../Values/*.yaml; do
  helm template other deploy/helm --values "$values" | kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f -
done
helm upgrade lockservice deploy/helm --values "$SCRIPTS/../Values/keys-and-tls.yaml"

source "$SCRIPTS/containers.sh"
build_image --tag lockservice
podman network create pods
of() { kubectl get "$1" -o go-template="{{with index .spec.template.spec.containers 0}}$2{{end}}"; }
variables='{{range .env}}{{.name}}={{.value}}{{"\n"}}{{end}}'
servers=statefulset/lockservice-zookeeper
of $servers "$variables" > zookeeper.env
of deployment/lockservice "$variables" > service.env
for pod in lockservice-zookeeper-{0,1,2}; do
  podman run -d --name "$pod" --hostname "$pod" --network pods --network-alias "$pod.lockservice-zookeeper" --user 1000 --cap-drop all --env-file zookeeper.env \
    --entrypoint bash "$(of $servers '{{.image}}')" -c "$(of $servers '{{index .command 2}}')"
done
for pod in lockservice-zookeeper-{0,1,2}; do
  eventually podman exec "$pod" bash -c "$(of $servers '{{index .readinessProbe.exec.command 2}}')"
done

# Kubernetes mounts Secrets with the same mode.
install -D -m 644 -t secrets/principals principals.json
install -D -m 644 -t secrets/tls tls.crt tls.key
podman run -d --name service --network pods -p 127.0.0.1::8080 --read-only --cap-drop all --env-file service.env -v "$PWD/secrets:/secrets:ro" lockservice
increments_to 1 "https://$(podman port service 8080)" --cacert tls.crt -H "Authorization: Bearer $(head -n 1 key)"
