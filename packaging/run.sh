#!/usr/bin/env bash
# The second step of action.yml: runs the command, and ends with its exit code.
set -euo pipefail

fail() {
  echo "::error title=mqttcheck::$1"
  exit 2
}

command=${INPUT_COMMAND:-run}
[[ $command =~ ^(run|fuzz|soak|client)$ ]] || fail "the input command must be run, fuzz, soak or client"
if [[ $command == client ]]; then
  [[ -z ${INPUT_URL:-}${INPUT_CONFIG:-} ]] || fail "the command client takes no input url or config: give the input start"
  embedded="the embedded reference client was tested: give the input start, or --listen in args"
else
  [[ -n ${INPUT_URL:-}${INPUT_CONFIG:-}${MQTTCHECK_URL:-} ]] || fail "give the input url or config"
  embedded="the embedded reference broker was tested: give the input url or a target file with url, and no --defect or --policy"
fi
out=${INPUT_OUT:-mqttcheck-out}
[[ $out != *[$'\r\n']* ]] || fail "the input out has a line break"

args=(--annotations "--json=$out/result.json" "--html=$out/report.html" "--markdown=$out/report.md" "--junit=$out/junit.xml")
if [[ $command == fuzz ]]; then args+=("--out=$out"); fi # the scripts are uploaded with the reports
if [[ -n ${INPUT_URL:-} ]]; then args+=("$INPUT_URL"); fi
if [[ -n ${INPUT_CONFIG:-} ]]; then args+=("--config=$INPUT_CONFIG"); fi
if [[ -n ${INPUT_START:-} ]]; then args+=("--start=$INPUT_START"); fi
if [[ -n ${INPUT_BASELINE:-} ]]; then args+=("--baseline=$INPUT_BASELINE"); fi
more=${INPUT_ARGS:-}
if [[ $more == *[![:space:]]* ]]; then
  # xargs understands quotes, and expands nothing.
  words=$(xargs printf '%s\n' <<<"$more") || fail "the input args has an unmatched quote"
  while IFS= read -r word; do args+=("$word"); done <<<"$words"
fi

mkdir -p -- "$out"
rm -f -- "$out"/{result.json,report.html,report.md,junit.xml} # of an earlier step
status=0
mqttcheck "$command" "${args[@]}" || status=$?

# The step must never pass for mqttcheck's own broker or client. Earlier releases test that broker if a target
# file has no address, and all do with --defect or --policy.
if grep -qs '^ *"embedded": true' "$out/result.json"; then
  echo "exit-code=2" >>"$GITHUB_OUTPUT"
  fail "$embedded"
fi

echo "exit-code=$status" >>"$GITHUB_OUTPUT"
if [[ -f $out/result.json ]]; then echo "result=$out/result.json" >>"$GITHUB_OUTPUT"; fi
if [[ -f $out/report.md ]]; then cat -- "$out/report.md" >>"$GITHUB_STEP_SUMMARY"; fi
exit "$status"
