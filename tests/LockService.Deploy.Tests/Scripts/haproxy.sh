haproxy -c -f "$repository/deploy/haproxy.cfg"
