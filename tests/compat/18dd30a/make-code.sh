#!/usr/bin/env bash
# Writes `sources.tar.gz` and `rust/` with the program of commit 18dd30a. The folder `scenarios` is its input.
#
# Usage: make-code.sh PROGRAM CHECKOUT
# Needs cargo and GNU tar. Set WORK to keep the intermediate files.
set -euo pipefail
program=$(realpath "$1") checkout=$(realpath "$2")
here=$(dirname "$(realpath "$0")")
cd "${WORK:-$(mktemp -d)}"
export NO_COLOR=1 CARGO_TARGET_DIR=$PWD/target XDG_CACHE_HOME=$PWD/cache
export CARGO_PROFILE_RELEASE_{OPT_LEVEL=s,LTO=true,DEBUG=false,STRIP=true,PANIC=abort,CODEGEN_UNITS=1}

# Prints the help of a command and of its subcommands.
print_help() {
  echo "\$ configurator${*:+ $*}"
  env -i "$program" "$@" -h
  for command in $("$program" "$@" -h | sed -n '/^Commands:/,/^$/s/^  \([a-z-]\+\).*/\1/p'); do
    [ "$command" = help ] || print_help "$@" "$command"
  done
}

rm -rf projects checkout scenarios "$here/rust"
mkdir -p projects checkout contract modules .cargo "$here/rust"
[ -d clone ] || git clone --quiet "$checkout" clone
# Keep the paths of this computer out of the modules.
flags=""
for crates in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do flags+="'--remap-path-prefix=$crates=crates',"; done
echo "target.'cfg(all())'.rustflags = [$flags]" > .cargo/config.toml
"$program" build clone/tests/modules/scripted --output modules

for language in rust go javascript python c; do
  "$program" new "$language" greeter --folder "projects/$language"
done
cp clone/Cargo.lock projects/rust
"$program" build projects/rust
CONFIGURATOR_SECRET_KEY=AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8= HOSTNAME=released \
  "$program" run -f projects/rust/configurator.yaml --modules projects/rust --data-dir projects/data --until-settled
cp projects/rust/src/lib.rs clone/examples/embed.rs "$here/rust"

"$program" build clone/tests/compat/v0_1 --output contract/module.wasm
cp clone/tests/compat/v0_1/golden.txt contract

cp -r "$here/scenarios" .
"$program" simulate scenarios --modules modules --update
git -C clone archive HEAD tests/scenarios deploy/helm/configurator/values.yaml docs/program.md \
  ':(glob)configurators/*/*.yaml' | tar --extract --directory checkout
print_help > commands.txt
tar --create --sort=name --owner=0 --group=0 --numeric-owner --mtime=2000-01-01 projects contract scenarios checkout commands.txt |
  gzip -9n > "$here/sources.tar.gz"
