# Builds deploy/Dockerfile for an architecture ($1), and prints the image's name. Images cannot be pulled
# everywhere, so the stages that build start from an image that is made here.
build_image=localhost/commitlog-build
image=localhost/commitlog:$1

if ! buildah inspect --type image "$build_image" >/dev/null 2>&1; then
  temporary=$(mktemp -d)
  trap 'rm -rf "$temporary"' EXIT
  mmdebstrap --variant=apt --include=ca-certificates,libatomic1 --aptopt='DPkg::Options "--force-unsafe-io"' \
    bookworm "$temporary/debian.tar" >&2
  container=$(buildah from scratch)
  buildah add -q "$container" "$temporary/debian.tar" / >&2
  buildah copy -q "$container" "$NODE" /usr/local/bin/node >&2
  buildah copy -q "$container" "$(npm root -g)/npm" /usr/local/lib/node_modules/npm >&2
  for name in npm npx; do
    buildah run --isolation chroot "$container" -- \
      ln -s "../lib/node_modules/npm/bin/$name-cli.js" "/usr/local/bin/$name" >&2
  done
  # This machine may reach its registries through a proxy with its own CA.
  buildah copy -q "$container" /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/ >&2
  buildah config --env NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt "$container"
  buildah commit -q --rm "$container" "$build_image" >&2
fi

# Other formats than Docker's drop HEALTHCHECK. With --platform, older versions of buildah ignore the
# platform in FROM, and look for a build image of the other architecture.
buildah build --format docker --isolation chroot --layers --build-arg "TARGETARCH=$1" \
  --build-arg "BUILD_IMAGE=$build_image" --ignorefile deploy/Dockerfile.dockerignore \
  --file deploy/Dockerfile --tag "$image" . >&2
echo "$image"
