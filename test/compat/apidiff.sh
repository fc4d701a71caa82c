#!/bin/sh
# Compares the Go API of a checkout (default: this one) with the released API in
# testdata/surface/api. Exits 1 on an incompatible change and prints it.
# Needs the module proxy once, and Go 1.26 or later for the tool.
set -eu

tool=golang.org/x/exp/cmd/apidiff@v0.0.0-20261121134650-e1094eeca1b5
module=github.com/mqttcheck/mqttcheck
go=${GO:-go}
here=$(cd "$(dirname "$0")" && pwd)
tree=$(cd "${1:-$here/../..}" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

GOBIN=$work "$go" install "$tool"

# apidiff runs the tool in a folder. The tool names every internal package that it
# leaves out, which is shown only when it fails.
apidiff() {
	dir=$1
	shift
	(cd "$dir" && "$work/apidiff" -m "$@" 2>"$work/log") || { cat "$work/log" >&2; exit 2; }
}

cp -R "$here/testdata/surface/api" "$work/released"
cp "$tree/go.mod" "$tree/go.sum" "$work/released"
apidiff "$work/released" -w "$work/released.api" "$module"
apidiff "$tree" -incompatible "$work/released.api" "$module" >"$work/changes"

if [ -s "$work/changes" ]; then
	cat "$work/changes"
	echo "apidiff: these changes break programs written for the released API; see docs/compatibility.md" >&2
	exit 1
fi
echo "apidiff: no incompatible change"
