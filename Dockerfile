# Two images, from a checkout or from the installed package:
#
#   docker build -t kvctl-node .                       a node and the command line, for deploy/
#   docker build -t kvctl-node --target node-only .    only a node, which is built much sooner; for Compose
#
# A checkout makes the programs as `npm run build` does. npm's registry is npm's default, or --build-arg NPM_CONFIG_REGISTRY=URL.
# An installed package has the programs, and no lock file.
# The classic builder will do: no mounts, no here-documents. It builds every stage before the target, so `node-only` comes first.
FROM node:24-slim AS build
# Static, so that it can be copied into an image that is kept as it is.
RUN apt-get update && apt-get install -y --no-install-recommends tini && rm -rf /var/lib/apt/lists/*
WORKDIR /build
ARG NPM_CONFIG_REGISTRY
# Only the packages of a node.
COPY docker/package.json package-lock.jso[n] ./
RUN if [ -f package-lock.json ]; then \
      npm ci --ignore-scripts --no-audit --no-fund --no-update-notifier && npm cache clean --force; \
    fi
COPY . .
RUN node scripts/build.mjs /app && install -d -m 700 -o node -g node /volume/data

FROM node:24-slim AS node-only
LABEL org.opencontainers.image.title="kvctl node" \
      org.opencontainers.image.licenses="MIT"
# No program can gain privileges. The option no-new-privileges would ensure that too, but Docker's snap starts no container with it.
RUN find / -xdev -type f -perm /6000 -exec chmod ug-s {} +
# The first process passes signals on and reaps what health checks leave: Node does neither as process 1.
COPY --from=build /usr/bin/tini-static /usr/local/bin/tini
COPY --from=build --chown=node:node /volume/ /
COPY --from=build /app /app
ENV NODE_ENV=production HOST=0.0.0.0 DATA_DIR=/data
USER node
WORKDIR /app
EXPOSE 8000
# A check costs the engine some 0.2 s of a core, so a shorter interval would disturb benchmarks. Failures of a starting node do not count.
HEALTHCHECK --start-period=2m --interval=30s --timeout=10s --retries=2 CMD ["/app/health"]
ENTRYPOINT ["/usr/local/bin/tini", "--"]
CMD ["node", "--disable-warning=ExperimentalWarning", "/app/node/main.js"]

FROM node:24-slim AS build-command-line
WORKDIR /build
ARG NPM_CONFIG_REGISTRY
COPY package.json package-lock.jso[n] ./
# An installed package lacks only resvg, which is not bundled.
RUN if [ -f package-lock.json ]; then install='ci'; else install='install --omit=dev'; fi \
    && npm $install --ignore-scripts --no-audit --no-fund --no-update-notifier && npm cache clean --force
COPY . .
RUN if [ -d src/cli ]; then rm -rf dist && node scripts/build.mjs; fi \
    && mkdir /opt/kvctl && cp -r --parents package.json bin dist scenarios lessons docs/playground.html node_modules/@resvg /opt/kvctl \
    && install -m 755 docker/kvctl /usr/local/bin/kvctl

FROM node-only
COPY --from=build-command-line /opt/kvctl /opt/kvctl
COPY --from=build-command-line /usr/local/bin/kvctl /usr/local/bin/kvctl
