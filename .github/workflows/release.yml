# Publishes a release for each version tag. A manual run only builds. See RELEASING.md.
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
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: ubuntu-24.04, flags: ""}
          - {runner: ubuntu-24.04-arm, flags: --platform-only}
          - {runner: macos-15, flags: --platform-only}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: tests/servers/controlplane/go.mod
          cache: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target wasm32-unknown-unknown
      - name: Install tools
        if: runner.os == 'Linux'
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends shellcheck skopeo umoci
      - name: Install GNU tools
        if: runner.os == 'macOS'
        run: |
          brew install coreutils gnu-tar
          for formula in coreutils gnu-tar; do
            echo "$(brew --prefix "$formula")/libexec/gnubin" >>"$GITHUB_PATH"
          done
      - name: Check the tag
        if: github.event_name == 'push'
        run: |
          package=$(cargo pkgid configurator-cli)
          if [[ $GITHUB_REF_NAME != "v${package##*@}" ]]; then
            echo "::error::the tag differs from the version in Cargo.toml; tag v${package##*@} instead"
            exit 1
          fi
      - name: Point the chart at the published image
        if: matrix.flags == ''
        run: IMAGE="ghcr.io/${GITHUB_REPOSITORY,,}" yq --inplace '.image.repository = strenv(IMAGE)' deploy/helm/configurator/values.yaml
      - run: cargo xtask release --output dist ${{ matrix.flags }}
      - name: Run the image
        if: runner.os == 'Linux'
        run: |
          archives=(dist/*.oci.tar)
          skopeo copy "oci-archive:${archives[0]}" "docker-archive:$RUNNER_TEMP/image.tar:configurator:candidate"
          docker load --input "$RUNNER_TEMP/image.tar"
          docker run --rm --read-only configurator:candidate --version
      - name: Create a module with the released program
        run: |
          tar --extract --file dist/configurator-[0-9]*.tar.gz --directory "$RUNNER_TEMP"
          echo "$RUNNER_TEMP/bin" >>"$GITHUB_PATH"
          "$RUNNER_TEMP/bin/configurator" new rust greeter --folder "$RUNNER_TEMP/greeter"
      - uses: ./.github/actions/module
        with:
          working-directory: ${{ runner.temp }}/greeter
          module: greeter.wasm
      - run: mv dist/SHA256SUMS dist/${{ matrix.runner }}.sha256
      - uses: actions/upload-artifact@v5
        with:
          name: dist-${{ matrix.runner }}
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
          pattern: dist-*
          merge-multiple: true
      - name: Merge and verify the checksums
        run: |
          sort --key=2 ./*.sha256 >SHA256SUMS
          rm ./*.sha256
          sha256sum --check --strict SHA256SUMS
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: SHA256SUMS
      - name: Push the image and the chart
        run: |
          version=${GITHUB_REF_NAME#v}
          image=ghcr.io/${GITHUB_REPOSITORY,,}:$version
          # skopeo also reads Docker's credentials.
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for arch in x86_64 aarch64; do
            skopeo copy --preserve-digests "oci-archive:configurator-$version-linux-$arch.oci.tar" "docker://$image-$arch"
          done
          docker buildx imagetools create --tag "$image" "$image-x86_64" "$image-aarch64"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm push "configurator-$version.tgz" "oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
      - name: Draft the release
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --draft --generate-notes ./*
