# One Souk node. See docs/operating.md.
# Checked: each step by hand in a clean Debian with Node.js 26, the compile cache in a full Debian. Not checked: a build by Docker.
FROM node:26-slim
WORKDIR /opt/souk
COPY package.json package-lock.json .npmrc ./
RUN npm ci --omit=dev && npm cache clean --force
COPY . .
RUN install -d -o node -g node -m 700 /var/lib/souk /etc/souk /var/cache/souk
USER node
# Loading the code fills Node's compile cache. With the cache in the image, a node starts faster and takes less memory.
ENV NODE_COMPILE_CACHE=/var/cache/souk
# The cache is valid only for the flags that scripts/souk passes.
RUN scripts/with-node node --no-memory-reducer --heap-growing-percent=50 --max-semi-space-size=8 --preserve-symlinks node/main.ts
VOLUME /var/lib/souk
EXPOSE 8080 9080
# [::] is every interface, over IPv4 and IPv6, or whichever of the two the machine has.
ENV NODE_ENV=production \
    SOUK_HTTP=[::]:8080 \
    SOUK_P2P=[::]:9080 \
    SOUK_DATA=/var/lib/souk \
    SOUK_SECRET_FILE=/etc/souk/cluster-secret \
    SOUK_ADMIN_TOKEN_FILE=/etc/souk/admin-token
# Not /readyz: an orchestrator replaces an unhealthy container, and a node that waits for its peers is healthy.
HEALTHCHECK --start-period=5m CMD ["node", "-e", "fetch('http://127.0.0.1:8080/healthz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
# Signals reach the node directly. A graceful shutdown takes --stop-delay and a few seconds more.
ENTRYPOINT ["/opt/souk/scripts/souk"]
CMD ["start"]
