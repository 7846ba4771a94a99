#!/usr/bin/env bash
# Builds the module, runs its scenarios, and replays recordings on it.
set -euo pipefail

configurator build --output="${MODULE:?set the input module}"
if [[ $EXPLORE == false ]]; then
  configurator simulate -- "$SCENARIOS"
else
  configurator simulate --explore -- "$SCENARIOS"
fi
while read -r folder; do
  if [[ -n $folder ]]; then
    configurator replay --module="$MODULE" -- "$folder"
  fi
done <<<"$RECORDINGS"
