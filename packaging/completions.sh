#!/bin/sh
# Writes the completion scripts of all shells into the folder $1.
set -eu
mkdir -p "$1"
for shell in bash zsh fish; do
  go run ./cmd/mqttcheck completion $shell >"$1/mqttcheck.$shell"
done
go run ./cmd/mqttcheck completion powershell >"$1/mqttcheck.ps1"
