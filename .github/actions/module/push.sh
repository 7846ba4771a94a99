#!/usr/bin/env bash
# Pushes and signs the module. The key passes through a pipe, so it never reaches the disk.
set -euo pipefail

if [[ $SIGN == false ]]; then
  configurator push -- "$MODULE" "$REFERENCE"
elif [[ -n $SIGN_KEY ]]; then
  configurator push --sign-key <(printenv SIGN_KEY) -- "$MODULE" "$REFERENCE"
else
  echo "::error::the input sign-key is empty; check the name of the secret, or set sign to false"
  exit 1
fi
