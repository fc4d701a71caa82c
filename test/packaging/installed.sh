#!/usr/bin/env bash
# Installs mqttcheck in each way that docs/installing.md names, and has it find a fault outside
# the checkout. Run it after `make package`, on Debian, as root or with sudo.
set -euo pipefail
repository=$PWD
release=$repository/dist/release
commit=$(git rev-parse HEAD)
port=${PORT:-18830}
root=()
[ "$(id -u)" -eq 0 ] || root=(sudo)
if dpkg -s mqttcheck >/dev/null 2>&1; then
  echo "the package mqttcheck is installed, and this test would remove it" >&2
  exit 1
fi
work=$(mktemp -d)
trap '"${root[@]}" dpkg --purge mqttcheck >/dev/null 2>&1; chmod -R u+w "$work"; rm -rf "$work"' EXIT
cd "$work"

# works: the mqttcheck on the PATH passes a healthy broker and fails a faulty one, through
# the script of the action.
works() {
  echo "== $(command -v mqttcheck): $(mqttcheck version)"
  mqttcheck version | grep -q "commit ${commit:0:12}"
  export INPUT_URL=mqtt://127.0.0.1:$port INPUT_ARGS='--quiet v5/3.3.1/dup-first-delivery/qos1 v311/3.12'
  export GITHUB_OUTPUT=$work/output GITHUB_STEP_SUMMARY=$work/summary
  local serve="mqttcheck serve --listen 127.0.0.1:$port" status=0
  rm -f output summary
  INPUT_START=$serve bash "$repository/packaging/run.sh"
  INPUT_START="$serve --defect dup-forwarded" bash "$repository/packaging/run.sh" || status=$?
  [ $status -eq 1 ]
  grep -q MQTT-3.3.1-3 summary
  grep -q MQTT-3.3.1-3 mqttcheck-out/report.html
}

# The archive and the Debian package have exactly the tracked files of packaging/docs.txt as documentation.
(cd "$repository" && xargs git ls-files -- <packaging/docs.txt) | sort >tracked
tar -tzf "$release"/*.tar.gz | grep -v -e '^mqttcheck$' -e '^completions/' | sort | diff tracked -
dpkg-deb --fsys-tarfile "$release"/*.deb | tar -t | sed -n 's|^\./usr/share/doc/mqttcheck/\(.*[^/]\)$|\1|p' |
  grep -v '^copyright$' | sort | diff tracked -

# The Debian package, with its completion.
"${root[@]}" dpkg -i "$release"/*.deb
(PATH=/usr/bin:/bin works)
bash -c '. /usr/share/bash-completion/completions/mqttcheck && complete -p mqttcheck'
test -s /usr/share/zsh/vendor-completions/_mqttcheck -a -s /usr/share/fish/vendor_completions.d/mqttcheck.fish

# The archive, as the action installs it.
version=$(/usr/bin/mqttcheck --version | cut -d' ' -f2)
"${root[@]}" dpkg --purge mqttcheck
ln -s "$release" "$version"
RUNNER_OS=Linux RUNNER_ARCH=$(go env GOARCH | sed 's/amd64/X64/; s/arm64/ARM64/') RUNNER_TEMP=$work GITHUB_PATH=$work/path \
  INPUT_VERSION=$version INPUT_RELEASES=file://$work bash "$repository/packaging/install.sh"
(PATH=$(cat path):$PATH works)

# go install, with git sent to a local repository in place of the module's address.
git init -q --bare -b main origin.git
git -C "$repository" push -q "$work/origin.git" HEAD:refs/heads/main
proxies=file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)
GIT_ALLOW_PROTOCOL=file GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=url.file://$work/origin.git.insteadOf \
  GIT_CONFIG_VALUE_0=https://github.com/mqttcheck/mqttcheck GOPRIVATE=github.com/mqttcheck \
  GOPROXY=$proxies GOMODCACHE=$work/modules GOBIN=$work/bin \
  go install github.com/mqttcheck/mqttcheck/cmd/mqttcheck@latest
(PATH=$work/bin:$PATH works)
echo "ok: the package, the archive and go install"
