homepage: "https://github.com/mqttcheck/mqttcheck"
main_repo: "https://github.com/mqttcheck/mqttcheck"
language: go
# Whoever submits the project enters a maintainer's address, which OSS-Fuzz requires.
primary_contact: ""
fuzzing_engines:
  - libfuzzer
sanitizers:
  - address
