#!/bin/bash -eu
# Copyright 2026 The mqttcheck authors
#
# Licensed under the Apache License, Version 2.0 (the "License");
# you may not use this file except in compliance with the License.
# You may obtain a copy of the License at
#
#      http://www.apache.org/licenses/LICENSE-2.0
#
# Unless required by applicable law or agreed to in writing, software
# distributed under the License is distributed on an "AS IS" BASIS,
# WITHOUT WARRANTIES OR CONDITIONS OF ANY KIND, either express or implied.
# See the License for the specific language governing permissions and
# limitations under the License.
#
################################################################################

# Compiles every native fuzz target of the module, and packs its seeds. FuzzDecode of
# reference/packet becomes reference_packet_FuzzDecode. It runs in a clone that it may change.
set -euo pipefail

# The compiler replaces files of the standard library, which Go forbids in a toolchain that
# it has downloaded. So go.mod must not ask for a later Go than the image has.
export GOTOOLCHAIN=local

module=$(go list -m)

# The compiler takes all test files of a folder for one package. So the files of an external
# test package get a folder and a package of their own.
go list -f '{{range .XTestGoFiles}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}' ./... | while read -r file; do
  external=$(dirname "$file")/external
  mkdir -p "$external"
  echo 'package external' >"$external/external.go"
  sed 's/^package .*_test$/package external/' "$file" >"$external/$(basename "$file")"
  rm "$file"
done

# seed copies an input of Go's fuzzer. The converter leaves out one with a byte('x'), and
# takes a uint8(120).
seed() {
  local line char LC_ALL=C.UTF-8
  while IFS= read -r line || [[ $line ]]; do
    if [[ $line =~ ^byte\(\'(.+)\'\)$ ]]; then
      printf -v char %b "${BASH_REMATCH[1]/\\\'/\'}"
      printf -v line 'uint8(%d)' "'$char"
    fi
    printf '%s\n' "$line"
  done
}

# pack writes the seed corpus of a fuzzer from the inputs in a folder.
pack() {
  local fuzzer=$1 inputs=("$2"/*) seeds=$WORK/seeds/$1 input
  mkdir -p "$seeds"
  for input in "${inputs[@]}"; do
    seed <"$input" >"$seeds/${input##*/}"
  done
  # Some versions rename the archive from TMPDIR, which therefore lies in the same file system.
  mkdir -p "$OUT/tmp"
  TMPDIR=$OUT/tmp addStdLibCorpusToFuzzer -dir "$seeds" -fuzzer_name "$fuzzer"
  rm -r "$OUT/tmp"
  if [[ $(unzip -Z1 "$OUT/${fuzzer}_seed_corpus.zip" | wc -l) -ne ${#inputs[@]} ]]; then
    echo "$2: not all inputs were converted" >&2
    exit 1
  fi
}

for file in $(go list -f '{{range .TestGoFiles}}{{$.ImportPath}}/{{.}} {{end}}' ./...); do
  file=${file#"$module"/}
  package=$(dirname "$file")
  folder=${package%/external}
  for target in $(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*testing\.F).*/\1/p' "$file"); do
    fuzzer=${folder//\//_}_$target
    compile_native_go_fuzzer_v2 "$module/$package" "$target" "$fuzzer"
    # It succeeds without a result if it does not find the function.
    test -x "$OUT/$fuzzer"
    if [[ -d $folder/testdata/fuzz/$target ]]; then
      pack "$fuzzer" "$folder/testdata/fuzz/$target"
    fi
  done
done
