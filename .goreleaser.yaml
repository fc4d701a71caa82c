# The files of a release. `make package` builds those for this machine.
version: 2
project_name: mqttcheck
dist: dist/release

before:
  hooks:
    - packaging/completions.sh dist/completions
    - packaging/docs.sh

builds:
  - main: ./cmd/mqttcheck
    env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags: -s -w -X main.release=v{{ .Version }} -X main.commit={{ printf "%.12s" .FullCommit }}
    mod_timestamp: "{{ .CommitTimestamp }}"
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]

# packaging/install.sh relies on the names of the archives and of the checksums.
archives:
  - name_template: "mqttcheck_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    formats: [tar.gz]
    format_overrides:
      - {goos: windows, formats: [zip]}
    files:
      - {src: dist/_docs/**, dst: .}
      - {src: dist/completions/*, dst: completions, strip_parent: true}

checksum:
  name_template: checksums.txt

nfpms:
  - formats: [deb]
    file_name_template: "{{ .ConventionalFileName }}"
    maintainer: mqttcheck contributors
    homepage: https://github.com/mqttcheck/mqttcheck
    license: Apache-2.0
    section: net
    description: |-
      conformance suite for MQTT brokers
      Reports which normative statements of MQTT 3.1.1 and 5.0 a broker violates,
      with the packets that prove it.
    contents:
      - {src: dist/completions/mqttcheck.bash, dst: /usr/share/bash-completion/completions/mqttcheck}
      - {src: dist/completions/mqttcheck.zsh, dst: /usr/share/zsh/vendor-completions/_mqttcheck}
      - {src: dist/completions/mqttcheck.fish, dst: /usr/share/fish/vendor_completions.d/mqttcheck.fish}
      - {src: dist/_docs, dst: /usr/share/doc/mqttcheck, type: tree}
      - {src: LICENSE, dst: /usr/share/doc/mqttcheck/copyright}

changelog:
  disable: true # CHANGELOG.md is in the archives

release:
  draft: true
