name: release

# Collects changesets in a pull request that raises the versions. Merging it publishes the packages,
# the container image and the Helm chart.
on:
  push:
    branches: [main]

concurrency: release

jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      pull-requests: write
      # For npm's provenance: a signed statement of the commit and the workflow that built a package.
      id-token: write
    outputs:
      isPublished: ${{ steps.changesets.outputs.published }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: "26"
      - run: npm run -s setup
      - uses: changesets/action@v1
        id: changesets
        with:
          version: npm run release:version
          # Without pending changesets, each push runs this. It would fail until there is a token.
          publish: ${{ secrets.NPM_TOKEN != '' && 'npm run release' || '' }}
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
          NPM_CONFIG_PROVENANCE: "true"

  image-and-chart:
    needs: packages
    if: needs.packages.outputs.isPublished == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    env:
      OWNER: ${{ github.repository_owner }}
      TOKEN: ${{ secrets.GITHUB_TOKEN }}
      USERNAME: ${{ github.actor }}
    steps:
      - uses: actions/checkout@v4
      - uses: docker/setup-buildx-action@v3
      # The names of images are in lower case.
      - run: |
          registry="ghcr.io/${OWNER,,}"
          version="$(node -p 'require("./apps/cli/package.json").version')"
          echo "$TOKEN" | docker login ghcr.io --username "$USERNAME" --password-stdin
          docker buildx build --push --platform linux/amd64,linux/arm64 -f deploy/Dockerfile \
            -t "$registry/commitlog:$version" -t "$registry/commitlog:latest" .
          echo "$TOKEN" | helm registry login ghcr.io --username "$USERNAME" --password-stdin
          helm package deploy/helm/commitlog --version "$version" --app-version "$version"
          helm push "commitlog-$version.tgz" "oci://$registry/charts"
