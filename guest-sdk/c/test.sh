#!/bin/sh
# Builds a module's tests with the native compiler, and runs them: `test.sh FOLDER`. The tests are the C sources in FOLDER/tests, and one
# of them defines `main`. Without a folder, runs the SDK's tests. CC selects another compiler, such as "python-zig cc".
set -eu
sdk=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if [ $# -eq 0 ]; then
    set -- -I "$sdk/src" -Werror "$sdk"/tests/*.c
else
    folder=$1
    set -- -I "$folder"
    for source in "$folder"/*.c "$folder"/src/*.c "$folder"/tests/*.c; do
        if [ -f "$source" ]; then
            set -- "$@" "$source"
        fi
    done
fi

build() {
    sanitizers=$1
    shift
    # shellcheck disable=SC2086
    ${CC:-cc} -Wall -Wextra -Wno-missing-field-initializers -g $sanitizers -I "$sdk/include" "$@" "$sdk"/src/*.c -lm -o "$work/test"
}

# Not every compiler comes with every sanitizer.
build "-fsanitize=address,undefined -fno-sanitize-recover" "$@" 2>"$work/errors" ||
    build "-fsanitize=undefined -fno-sanitize-recover" "$@" 2>"$work/errors" ||
    build "" "$@"
"$work/test"
