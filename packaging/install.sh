#!/usr/bin/env bash
# The first step of action.yml: puts mqttcheck on the PATH of the following steps.
set -euo pipefail

fail() {
  echo "::error title=mqttcheck::$1"
  exit 2
}

tag='^v[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$'
version=${INPUT_VERSION:+v${INPUT_VERSION#v}}
if [[ -z $version && ${ACTION_REF:-} =~ $tag ]]; then version=$ACTION_REF; fi
dir=$(mktemp -d "$RUNNER_TEMP/mqttcheck.XXXXXX")

build() {
  command -v go >/dev/null || fail "there is no Go to build mqttcheck with: set the input version, or add actions/setup-go"
  go build -C "$GITHUB_ACTION_PATH" -o "$dir/" ./cmd/mqttcheck
}

download() {
  [[ $version =~ $tag ]] || fail "the input version is no release: write it as v1.2.3"
  local os arch format=tar.gz sum=(sha256sum)
  case $RUNNER_OS in
  Linux) os=linux ;;
  macOS) os=darwin ;;
  Windows) os=windows format=zip ;;
  *) fail "there is no release for $RUNNER_OS" ;;
  esac
  case $RUNNER_ARCH in
  X64) arch=amd64 ;;
  ARM64) arch=arm64 ;;
  *) fail "there is no release for $RUNNER_ARCH" ;;
  esac
  local archive=mqttcheck_${version#v}_${os}_$arch.$format file want got
  cd "$dir"
  for file in checksums.txt "$archive"; do
    curl --fail --silent --show-error --location --max-time 300 --output "$file" --url "$INPUT_RELEASES/$version/$file" ||
      fail "cannot download $file of $version: check that the release exists"
  done
  command -v sha256sum >/dev/null || sum=(shasum -a 256)
  want=$(awk -v file="$archive" '$2 == file { print $1 }' checksums.txt)
  got=$("${sum[@]}" <"$archive")
  [[ ${got%% *} == "$want" ]] || fail "$archive does not have the checksum that checksums.txt gives"
  if [[ $format == zip ]]; then unzip -q "$archive" mqttcheck.exe; else tar -xzf "$archive" mqttcheck; fi
}

if [[ -n $version ]]; then download; else build; fi
echo "$dir" >>"$GITHUB_PATH"
