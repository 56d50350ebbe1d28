# Runs a shipped proxy configuration in front of an HTTPS instance, with the changes that docs/operations/proxies.md describes.
# The argument is "ingress", or a file in deploy/.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost \
  -keyout tls.key -out tls.crt
# HTTP/2 is on, because a health check must not negotiate it.
$AS_USER "$SERVICE" --urls "https://127.0.0.1:$OTHER_PORT" --LockService:Store=memory --LockService:PathBase=/shard-a \
  --Kestrel:Certificates:Default:Path=tls.crt --Kestrel:Certificates:Default:KeyPath=tls.key \
  --Kestrel:EndpointDefaults:Protocols=Http1AndHttp2 --LockService:Anonymous=true &
eventually curl -fsS --cacert tls.crt "https://localhost:$OTHER_PORT/readyz"

if [[ $1 == ingress ]]; then
  printf '%s\n' defaults 'mode http' 'timeout client 1m' 'listen ingress' 'bind :8080'
  helm template --kube-version 1.30.0 locks "$REPOSITORY/deploy/helm" --values "$SCRIPTS/../Values/ingress.yaml" --set secrets.tls=tls |
    sed -n '/backend-config-snippet/,/server-ssl: "true"/s/^      //p'
  echo '  server one pod:8081'
else
  cat "$REPOSITORY/deploy/$1"
fi | sed -E "/^ +server /s/\S+:[0-9]+/127.0.0.1:$OTHER_PORT/; s/(bind|listen) \S*:8080/\1 127.0.0.1:$PORT/" > shipped

if [[ $1 == nginx.conf ]]; then
  {
    echo 'daemon off; master_process off; pid nginx.pid; error_log stderr; events {} http {'
    printf '%s_temp_path .;\n' client_body proxy fastcgi uwsgi scgi
    echo 'proxy_ssl_verify on; proxy_ssl_trusted_certificate tls.crt; proxy_ssl_name localhost;'
    sed 's|proxy_pass http:|proxy_pass https:|' shipped
    echo '}'
  } > nginx.conf
  nginx -e stderr -p "$PWD" -c nginx.conf &
else
  # The Ingress controller offers HTTP/2 like this for server-ssl.
  sed -E '/^ +server /s/$/ ssl ca-file tls.crt alpn h2,http\/1.1/; /^defaults/a option log-health-checks' shipped > haproxy.cfg
  haproxy -n 100 -f haproxy.cfg &> log &
  # A server counts as healthy until its first check.
  eventually grep 'Health check for server .*/one succeeded' log
fi

increments_to 1 "http://localhost:$PORT/shard-a"
