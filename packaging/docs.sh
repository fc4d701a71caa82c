#!/usr/bin/env bash
# Copies the documentation of a release into the folder dist/_docs, which Go ignores because of the underscore.
# docs.txt lists the pages and all that they link to. Only tracked files are copied, so nothing that was
# built or installed in examples/, brokers/ or clients/ is shipped.
set -euo pipefail
umask 022
rm -rf dist/_docs
mkdir -p dist/_docs
xargs git ls-files -z --error-unmatch -- <packaging/docs.txt |
  tar -c -f - --null -T - |
  tar -x -f - --no-same-owner --no-same-permissions -C dist/_docs
