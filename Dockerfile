# One Souk node. See docs/operating/docker.md.
FROM node:26-slim AS build
WORKDIR /src
COPY package.json package-lock.json .npmrc ./
RUN npm ci
COPY . .
RUN npm run package -- --no-tarball --no-deb

FROM node:26-slim
COPY --from=build /src/dist/bundle /usr/lib/souk
COPY docs /usr/share/souk/docs
COPY CHANGELOG.md SECURITY.md /usr/share/souk/
COPY bench/*.md /usr/share/souk/bench/
COPY examples/extensions /usr/share/souk/examples/extensions
RUN ln -s /usr/lib/souk/bin/souk /usr/bin/souk && install -d -o node -g node -m 700 /var/lib/souk /etc/souk
USER node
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
ENTRYPOINT ["/usr/bin/souk"]
CMD ["start"]
