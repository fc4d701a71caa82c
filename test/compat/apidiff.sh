#!/bin/sh
# Compares the Go API of a checkout (default: this one) with that of each release, in
# testdata/*/surface/api. Exits 1 on an incompatible change and prints it.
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

apidiff "$tree" -w "$work/today.api" "$module"

status=0
for api in "$here"/testdata/*/surface/api; do
	release=$(basename "${api%/surface/api}")
	cp -R "$api" "$work/$release"
	cp "$tree/go.mod" "$tree/go.sum" "$work/$release"
	apidiff "$work/$release" -w "$work/$release.api" "$module"
	apidiff "$work" -incompatible "$release.api" today.api >"$work/changes"
	if [ -s "$work/changes" ]; then
		cat "$work/changes"
		echo "apidiff: these changes break programs written for $release; see docs/compatibility.md" >&2
		status=1
	else
		echo "apidiff: no incompatible change since $release"
	fi
done
exit $status
