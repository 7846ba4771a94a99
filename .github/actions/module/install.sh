#!/usr/bin/env bash
# Downloads a release, verifies its checksum, and adds the program to the PATH of later steps.
set -euo pipefail

if [[ ! $VERSION =~ ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$ ]]; then
  echo "::error::the input version is invalid; use a version such as 0.6.0"
  exit 1
fi
folder=$(mktemp --directory "$RUNNER_TEMP/configurator.XXXXXX")
cd "$folder"
archive="configurator-$VERSION-linux-$(uname -m).tar.gz"
for file in "$archive" SHA256SUMS; do
  curl --fail --silent --show-error --location --retry 3 --output "$file" "$RELEASE_URL/$file"
done
sha256sum --check --strict --ignore-missing SHA256SUMS
tar --extract --file "$archive"
echo "$folder/bin" >>"$GITHUB_PATH"
