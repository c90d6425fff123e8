# Three nodes behind one address, for a trial on one machine: docker compose up
# The shop is at http://localhost:8080. The admin, the console and the metrics are at http://localhost:8090.
# `npm run test:containers` runs this file with Docker Compose on podman. Not checked: Docker's own engine.

x-node: &node
  build: .
  image: souk
  environment:
    SOUK_JOIN: n1:9080,n2:9080,n3:9080
    SOUK_EXPECT: 3
    # The routes for operators are served only here, so the command `souk` in a container needs this port too.
    SOUK_ADMIN_HTTP: '[::]:8090'
    SOUK_URL: http://127.0.0.1:8090
    # Optional, from your shell or from .env: the SMTP server for emails and alerts, and a monitor's URL.
    SOUK_SMTP_URL: ${SOUK_SMTP_URL:-}
    SOUK_HEARTBEAT_URL: ${SOUK_HEARTBEAT_URL:-}
    # Links in emails begin with it.
    SOUK_PUBLIC_URL: ${SOUK_PUBLIC_URL:-http://localhost:8080}
    # Only the balancer reaches the nodes.
    SOUK_TRUSTED_PROXY: 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16
  depends_on:
    secrets: { condition: service_completed_successfully }
  restart: unless-stopped
  stop_grace_period: 30s

services:
  n1:
    <<: *node
    hostname: n1
    volumes: [n1:/var/lib/souk, secrets:/etc/souk:ro]
  n2:
    <<: *node
    hostname: n2
    volumes: [n2:/var/lib/souk, secrets:/etc/souk:ro]
  n3:
    <<: *node
    hostname: n3
    volumes: [n3:/var/lib/souk, secrets:/etc/souk:ro]

  # Makes the secrets at the first start.
  secrets:
    build: .
    image: souk
    volumes: [secrets:/etc/souk]
    entrypoint: [sh, -euc]
    command:
      - |
        cd /etc/souk
        umask 077
        if [ -e admin-token ]; then exit; fi
        echo "k1:$$(head -c 32 /dev/urandom | base64)" > cluster-secret
        head -c 32 /dev/urandom | base64 > admin-token

  # deploy/haproxy.cfg is for real shops: with TLS, and retries that do nothing twice.
  shop:
    image: docker.io/library/haproxy:lts
    # Metrics and the console need no login, so only this machine may reach their port.
    ports: ['8080:8080', '127.0.0.1:8090:8090']
    configs: [{ source: haproxy, target: /usr/local/etc/haproxy/haproxy.cfg }]
    depends_on: [n1, n2, n3]
    restart: unless-stopped

configs:
  haproxy:
    content: |
      defaults
        mode http
        timeout connect 1s
        timeout client 30s
        timeout server 30s
        retries 2
        option redispatch 1
      # Docker and podman have their DNS servers at different addresses.
      resolvers containers
        parse-resolv-conf
      frontend shop
        bind :8080,:8090
        # The nodes trust all private addresses, so a client's own header must not reach them.
        http-request set-header X-Forwarded-For %[src]
        default_backend nodes
      backend nodes
        balance roundrobin
        option httpchk GET /readyz
        default-server check port 8080 inter 1s fall 2 rise 1 resolvers containers init-addr none
        # Without a port, a request goes to the port at which it arrived.
        server n1 n1
        server n2 n2
        server n3 n3

volumes: { n1: {}, n2: {}, n3: {}, secrets: {} }
