# ssh and Ansible wait until the command's output is closed, so the daemon must not keep it open.
{
  echo 'pid nginx.pid; error_log error.log; events {} http {'
  printf '%s_temp_path .;\n' client_body proxy fastcgi uwsgi scgi
  sed "s/:8080 /:$PORT /" "$REPOSITORY/deploy/nginx.conf"
  echo '}'
} > nginx.conf
# The daemon has a process group of its own, which the end of the test would not reach.
trap 'kill "$(< nginx.pid)"' EXIT
nginx -e error.log -p "$PWD" -c nginx.conf 2>&1 | timeout 60 cat
eventually test -s nginx.pid
