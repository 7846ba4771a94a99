# Runs before each script. TOOLS is the folder in which `cargo xtask ci` installed the build tools.

# Merge the output streams, and end background jobs with the shell.
exec 2>&1
trap 'kill -9 $(jobs -p) 2> /dev/null || true; wait; tail -n 50 host.log 2> /dev/null || true' EXIT

git() { command git -c user.name=test -c user.email=test@example.org "$@"; }

# A test must not use the network, so the installers link the installed tools.
rustup() { :; }

# Accepts only `install NAME==VERSION`, and only for the installed version.
.venv/bin/pip() {
  local package=${2//-/_}
  if [ $# != 2 ] || [ "$1" != install ] || [ ! -d "$TOOLS"/venv/lib/python*/site-packages/"${package/==/-}".dist-info ]; then
    echo "pip $*: this version is missing from $TOOLS/venv; use the version that cargo xtask ci installs"
    return 1
  fi
}

python3() {
  if [ "$*" = "-m venv .venv" ]; then
    ln -s "$TOOLS/venv" .venv
  else
    command python3 "$@"
  fi
}

npm() {
  if [ "$*" = install ]; then
    mkdir node_modules
    ln -s "$TOOLS"/npm/node_modules/{*,.bin} node_modules
    ln -sfn "$PWD/sdk" node_modules/configurator-sdk
  else
    command npm "$@"
  fi
}
