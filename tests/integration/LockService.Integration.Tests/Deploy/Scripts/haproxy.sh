haproxy -c -f "$REPOSITORY/deploy/haproxy.cfg"
