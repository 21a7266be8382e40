# One image for both members and the operator:
#   docker run IMAGE                      a member (`node`), which waits for a request to bootstrap or join a cluster
#   docker run IMAGE etcd …               a member with etcd's flags; also available as /usr/local/bin/etcd
#   docker run IMAGE operator …           the operator
#   docker exec CONTAINER quorate …       any other command
# It contains only Node, the compiled program, their libraries and an init process. It has no shell or package manager.
# It runs as user 65532, writes only to /data, and supports a read-only root file system.

FROM node:26-bookworm-slim AS build
RUN apt-get update && apt-get install -y --no-install-recommends libatomic1 ca-certificates tini && rm -rf /var/lib/apt/lists/*
WORKDIR /app
COPY package.json package-lock.json .npmrc ./
RUN npm ci --ignore-scripts
COPY tsconfig.json LICENSE ./
COPY client client
COPY node node
COPY platform platform
COPY cli cli
COPY backup backup
COPY standby standby
COPY operator operator
COPY kubectl kubectl
COPY monitoring monitoring
COPY charts/quorate/files/dashboards charts/quorate/files/dashboards
COPY tools/package tools/package
# The bundled program starts faster and uses less memory than the sources.
RUN node tools/package/compile.ts /out
# Node comes from the base image. Keep only this platform's build of the native binding.
COPY tools/image tools/image
RUN node tools/package/packed-manifest.ts && npm prune --ignore-scripts --omit=dev && mv node_modules /out/ \
 && node tools/image/prune-modules.ts /out/node_modules && find /out/node_modules -type d -empty -delete
# Copied files keep the checkout's modes and line endings, which depend on its umask and its operating system.
COPY tools/image/root /image
RUN find /image -type f -exec sed -i 's/\r$//' {} + && find /image /out -type d -exec chmod 00755 {} + \
 && find /image /out -type f -exec chmod 644 {} + && chmod 755 /image/usr/local/bin/*
# Copy the dynamic loader and the libraries that Node and the binding link to, preserving their paths.
RUN mkdir -p /image/etc/ssl/certs /image/usr/local/bin /image/tmp /image/data \
 && ldd /usr/local/bin/node /usr/bin/tini /out/node_modules/rocksdb-native/prebuilds/*/*.node \
    | awk '$2 == "=>" && $3 ~ /^\// { print $3 } $1 ~ /^\/.*ld-linux/ { print $1 }' | sort -u \
    | xargs -I{} cp -L --parents {} /image \
 && cp /usr/local/bin/node /usr/bin/tini /image/usr/local/bin/ \
 && cp /etc/ssl/certs/ca-certificates.crt /image/etc/ssl/certs/ \
 && chmod 1777 /image/tmp && chown 65532:65532 /image/data
# Vulnerability scanners identify the libraries by these files.
RUN mkdir -p /image/var/lib/dpkg/status.d && cp -L /etc/os-release /etc/debian_version /image/etc/ \
 && for name in base-files ca-certificates libatomic1 libc6 libgcc-s1 libstdc++6 tini; do \
      dpkg-query --status "$name" > "/image/var/lib/dpkg/status.d/$name" || exit 1; done

FROM scratch AS root
COPY --from=build /image /
COPY --from=build /out /app
# Without NODE_USE_SYSTEM_CA, Node would ignore SSL_CERT_FILE.
ENV PATH=/usr/local/bin MALLOC_ARENA_MAX=2 NODE_USE_SYSTEM_CA=1 SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt QUORATE_DATA_DIR=/data
USER 65532:65532
WORKDIR /data
# If Node were PID 1, it would ignore a SIGTERM that arrives before its first line runs, and would not stop.
ENTRYPOINT ["/usr/local/bin/tini", "--", "/usr/local/bin/node", "/app/cli/main.js"]
# `node`, or `etcd` if only etcd's variables configure the container.
CMD ["auto"]
EXPOSE 2379 2380
LABEL org.opencontainers.image.title="Quorate" \
      org.opencontainers.image.description="A replicated key-value store (Raft on RocksDB) and the Kubernetes operator that runs it" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.base.name="docker.io/library/node:26-bookworm-slim"
