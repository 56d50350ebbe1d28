# Points kubectl and helm to the cluster in TEST_KUBECONFIG, or else to a new one from cluster.sh. The user's own KUBECONFIG and
# ~/.kube/config are never read, because the test drains every node.
unset "${!HELM_@}"
export KUBECACHEDIR=$PWD/cache CLUSTER=$PWD/cluster
mkdir bin

print_diagnostics() {
  kubectl get pods --all-namespaces -o wide
  kubectl events | tail -n 15
  kubectl logs --selector app.kubernetes.io/name=lockservice --prefix --tail 15
}
trap '(($? == 0)) || print_diagnostics || true; "$SCRIPTS/cluster.sh" down' EXIT

if [[ -n ${TEST_KUBECONFIG:-} ]]; then
  # A copy, because the test changes the context's namespace.
  export KUBECONFIG=$PWD/kubeconfig
  (umask 077 && kubectl --kubeconfig "$TEST_KUBECONFIG" config view --minify --flatten > "$KUBECONFIG")
else
  export KUBECONFIG=$CLUSTER/kubeconfig
  for tool in kubectl helm; do
    printf '#!/bin/bash\nexec %q run %q "$@"\n' "$SCRIPTS/cluster.sh" "$(command -v $tool)" > bin/$tool
    chmod +x bin/$tool
  done
  "$SCRIPTS/cluster.sh" up
fi

PATH=$PWD/bin:$PATH
kubectl config set-context --current --namespace lockservice
