# The command `commitlog` with Node.js and the libraries that it needs. In the root of the repository:
#
#     docker build -f deploy/Dockerfile -t commitlog .
#
# The last stage only copies files, so that an image for arm64 can be built on amd64.

ARG BUILD_IMAGE=docker.io/library/node:26-trixie-slim

FROM --platform=$BUILDPLATFORM $BUILD_IMAGE AS program
WORKDIR /source
COPY . .
# The setup builds `dist`: the program of the npm package, which needs two other packages.
# One of them, @node-rs/crc32, depends on the architecture, so the next stage installs that.
RUN npm run -s setup \
 && mkdir /program \
 && cp -RL --parents LICENSE dist node_modules/@opentelemetry/api /program \
 && rm -rf node_modules ~/.cache ~/.npm ~/.local

FROM --platform=$BUILDPLATFORM $BUILD_IMAGE AS system
ARG TARGETARCH
ARG NODE_VERSION=26.15.1
ARG CRC32_VERSION=1.10.8
WORKDIR /system
# Merged directories, as in Debian. busybox provides a shell for scripts.
RUN mkdir -p etc proc dev sys tmp usr/bin usr/lib usr/lib64 usr/local/bin var/lib /data/commitlog \
 && ln -s usr/bin bin && ln -s usr/lib lib && ln -s usr/lib64 lib64 \
 && ln -s busybox usr/bin/sh && ln -s busybox usr/bin/env \
 && ln -s /opt/commitlog/dist/lib/main.js usr/local/bin/commitlog \
 && chmod 1777 tmp \
 && echo 'root:x:0:0:root:/root:/bin/sh' >etc/passwd \
 && echo 'commitlog:x:10001:10001:Commitlog:/var/lib/commitlog:/bin/sh' >>etc/passwd \
 && printf 'root:x:0:\ncommitlog:x:10001:\n' >etc/group
WORKDIR /packages
RUN dpkg --add-architecture "$TARGETARCH" \
 && apt-get update \
 && for name in busybox-static libatomic1 libc6 libgcc-s1 libstdc++6; do \
      apt-get download "$name:$TARGETARCH" \
      && dpkg-deb --fsys-tarfile "$name"_*.deb \
       | tar -x -C /system --keep-directory-symlink --exclude='./usr/share' --exclude='*/gconv' || exit 1; \
    done \
 && cpu=$(echo "$TARGETARCH" | sed 's/amd64/x64/') \
 && npm pack -s "node-linux-$cpu@$NODE_VERSION" \
 && tar -x -f node-linux-*.tgz -C /system/usr/local/bin --strip-components=2 package/bin/node \
 && npm install -s --no-save --ignore-scripts --prefix /system/opt/commitlog --cpu "$cpu" "@node-rs/crc32@$CRC32_VERSION" \
 && rm -rf /packages/* /var/lib/apt/lists/*

FROM scratch
COPY --from=system /system /
COPY --from=system --chown=10001:10001 /data /var/lib
COPY --from=program /program /opt/commitlog
ENV PATH=/usr/local/bin:/usr/bin NODE_ENV=production
USER 10001:10001
# The default data directory is `data` in the working directory.
WORKDIR /var/lib/commitlog
VOLUME /var/lib/commitlog
EXPOSE 7654/tcp 7654/udp 7655/tcp
# Whether the process works, like a liveness probe. A node that still joins its cluster is healthy.
HEALTHCHECK --interval=15s --timeout=5s --start-period=30s \
  CMD ["commitlog", "health"]
ENTRYPOINT ["commitlog"]
CMD ["--help"]
