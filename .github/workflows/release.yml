# Publishes a release for each version tag. A manual run only builds. See docs/appendix/releasing.md.
name: Release

on:
  push:
    tags: ["v[0-9]*"]
  workflow_dispatch:

permissions:
  contents: read

concurrency: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      RUSTUP_TOOLCHAIN: 1.95.0
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: tests/servers/controlplane/go.mod
          cache: false
      - name: Install tools
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target wasm32-unknown-unknown
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends libprotobuf-dev protobuf-compiler shellcheck skopeo umoci
      - name: Check the tag
        if: github.event_name == 'push'
        run: |
          package=$(cargo pkgid configurator-cli)
          if [[ $GITHUB_REF_NAME != "v${package##*@}" ]]; then
            echo "::error::the tag differs from the version in Cargo.toml; tag v${package##*@} instead"
            exit 1
          fi
      - name: Point the chart at the published image
        run: IMAGE="ghcr.io/${GITHUB_REPOSITORY,,}" yq --inplace '.image.repository = strenv(IMAGE)' deploy/helm/configurator/values.yaml
      - run: cargo xtask release --output dist
      - name: Run the image
        run: |
          archives=(dist/*.oci.tar)
          skopeo copy "oci-archive:${archives[0]}" "docker-archive:$RUNNER_TEMP/image.tar:configurator:candidate"
          docker load --input "$RUNNER_TEMP/image.tar"
          docker run --rm --read-only configurator:candidate --version
      - name: Create a module with the released program
        run: |
          tar --extract --file dist/configurator-*-linux-x86_64.tar.gz --directory "$RUNNER_TEMP"
          echo "$RUNNER_TEMP/bin" >>"$GITHUB_PATH"
          "$RUNNER_TEMP/bin/configurator" new rust greeter --folder "$RUNNER_TEMP/greeter"
      - uses: ./.github/actions/module
        with:
          working-directory: ${{ runner.temp }}/greeter
          module: greeter.wasm
      - uses: actions/upload-artifact@v5
        with:
          name: dist
          path: dist
          if-no-files-found: error

  # Only this job can write, and it runs no code from the build.
  publish:
    if: github.event_name == 'push'
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      attestations: write
      contents: write
      id-token: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: dist
      - run: sha256sum --check --strict SHA256SUMS
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: SHA256SUMS
      - name: Push the image and the chart
        run: |
          version=${GITHUB_REF_NAME#v}
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          skopeo copy --preserve-digests "oci-archive:configurator-$version-linux-x86_64.oci.tar" "docker://ghcr.io/${GITHUB_REPOSITORY,,}:$version"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm push "configurator-$version.tgz" "oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
      - name: Draft the release
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --draft --generate-notes ./*
