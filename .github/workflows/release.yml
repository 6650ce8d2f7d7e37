name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - run: npm ci --ignore-scripts && npm rebuild esbuild
      - run: npm audit --omit=dev --audit-level=moderate
      - run: npm audit --audit-level=high
      - run: npm run release -- --tag="$GITHUB_REF_NAME" --repository="${REPOSITORY,,}"
        shell: bash
        env:
          REPOSITORY: ${{ vars.IMAGE_REPOSITORY || format('ghcr.io/{0}', github.repository) }}
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: release
          path: dist/release/
          if-no-files-found: error

  # A separate job, so that the scripts of npm packages cannot sign anything.
  attest:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      actions: read
      attestations: write
      contents: read
      id-token: write
    steps:
      - run: gh run download "$GITHUB_RUN_ID" --repo "$GITHUB_REPOSITORY" --name release --dir release
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-path: release/*

  # The only build of the published image. Later jobs accept no other digest.
  image:
    needs: build
    if: ${{ !vars.IMAGE_REPOSITORY }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      digest: ${{ steps.build.outputs.digest }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - id: build
        shell: bash
        env:
          NODE_IMAGE: node:26.15.1-bookworm-slim@sha256:${{ vars.NODE_IMAGE_SHA256 }}
        run: |
          # An engine ignores the tag beside a digest, so an outdated digest would go unnoticed.
          pinned=v$(grep --only-matching --perl-regexp '^node:\K[\d.]+' <<< "$NODE_IMAGE")
          if [[ $(docker run --rm "$NODE_IMAGE" --version) != "$pinned" ]]; then
            echo "::error::Set the variable NODE_IMAGE_SHA256 to the digest of ${NODE_IMAGE%@*}"
            exit 1
          fi
          docker buildx create --use
          docker buildx build --platform linux/amd64,linux/arm64 --provenance=false \
            --build-arg NODE_IMAGE \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --output "type=oci,dest=$RUNNER_TEMP/image.tar" .
          digest=$(scripts/release/ociImage.sh digest "$RUNNER_TEMP/image.tar")
          echo "digest=$digest" >> "$GITHUB_OUTPUT"
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: image
          path: ${{ runner.temp }}/image.tar
          if-no-files-found: error

  test-image:
    needs: image
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    permissions:
      actions: read
      contents: read
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: command -v skopeo || (sudo apt-get update && sudo apt-get install --yes skopeo)
      - name: Start the image, and pass a record through it
        shell: bash
        env:
          DIGEST: ${{ needs.image.outputs.digest }}
          GH_TOKEN: ${{ github.token }}
        run: |
          gh run download "$GITHUB_RUN_ID" --name image --dir "$RUNNER_TEMP"
          scripts/release/ociImage.sh test "$RUNNER_TEMP/image.tar" "$DIGEST" "${GITHUB_REF_NAME#v}"

  # A separate job, so that the scripts of npm packages never see the token.
  publish:
    needs: [attest, image, test-image]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      actions: read
      attestations: write
      contents: read
      id-token: write
      packages: write
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: Push the image and the chart
        id: push
        shell: bash
        env:
          DIGEST: ${{ needs.image.outputs.digest }}
          GH_TOKEN: ${{ github.token }}
        run: |
          repository="ghcr.io/${GITHUB_REPOSITORY,,}"
          version="${GITHUB_REF_NAME#v}"
          gh run download "$GITHUB_RUN_ID" --name release --dir "$RUNNER_TEMP/release"
          gh run download "$GITHUB_RUN_ID" --name image --dir "$RUNNER_TEMP"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          scripts/release/ociImage.sh push "$RUNNER_TEMP/image.tar" "$DIGEST" "$repository:$version"
          helm push "$RUNNER_TEMP/release/walrus-chart-$version.tgz" "oci://$repository/charts" 2>&1 |
            tee "$RUNNER_TEMP/pushed"
          chart_digest=$(grep --only-matching --perl-regexp '^Digest: \Ksha256:\w+' "$RUNNER_TEMP/pushed")
          printf '%s\n' "repository=$repository" "chart-digest=$chart_digest" >> "$GITHUB_OUTPUT"
      - uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ${{ steps.push.outputs.repository }}
          subject-digest: ${{ needs.image.outputs.digest }}
          push-to-registry: true
      - uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ${{ steps.push.outputs.repository }}/charts/walrus
          subject-digest: ${{ steps.push.outputs.chart-digest }}
          push-to-registry: true
