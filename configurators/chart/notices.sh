#!/bin/sh
# Prints the licenses and notices of the software in chart.wasm. Fails if a dependency has none.
set -eu
cd "$(dirname "$0")"
# The replaced modules are part of this project.
format='{{with .Module}}{{if not (or .Main .Replace)}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}'
modules=$(GOOS=wasip1 GOARCH=wasm GOWORK=off go list -deps -f "$format" .)
# Distributions move Go's license file. golang.org/x has the same text.
go="Go $(go env GOVERSION) $(GOWORK=off go list -m -f '{{.Dir}}' golang.org/x/crypto)"

echo "chart.wasm contains the following software."
printf '%s\n' "$go" "$modules" | LC_ALL=C sort -u | while read -r name version folder; do
  found=
  for file in "$folder"/LICENSE* "$folder"/COPYING* "$folder"/NOTICE*; do
    [ -f "$file" ] || continue
    found=yes
    printf '\n==== %s %s: %s ====\n\n' "$name" "$version" "${file##*/}"
    cat "$file"
  done
  if [ -z "$found" ]; then
    echo "$name has no license file in $folder; add the file's name to notices.sh" >&2
    exit 1
  fi
done
