# Three nodes behind one address, for a trial on one machine: docker compose up
# Checked: this file against the schema of Compose, the balancer's settings by HAProxy. Not checked: a start by Docker.

x-node: &node
  build: .
  image: souk
  environment:
    SOUK_JOIN: n1:9080,n2:9080,n3:9080
    SOUK_EXPECT: 3
    # Optional, from your shell or from .env: the SMTP server for the shop's e-mails.
    SOUK_SMTP_URL: ${SOUK_SMTP_URL:-}
    SOUK_HEARTBEAT_URL: ${SOUK_HEARTBEAT_URL:-}
    # Links in e-mails begin with it.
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
    image: haproxy:lts
    ports: ['8080:8080']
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
      resolvers docker
        nameserver docker 127.0.0.11:53
      frontend shop
        bind :8080
        option forwardfor
        default_backend nodes
      backend nodes
        balance roundrobin
        option httpchk GET /readyz
        default-server check inter 1s fall 2 rise 1 resolvers docker init-addr none
        server n1 n1:8080
        server n2 n2:8080
        server n3 n3:8080

volumes: { n1: {}, n2: {}, n3: {}, secrets: {} }
