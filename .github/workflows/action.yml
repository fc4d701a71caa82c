# Uses the action of this repository, so that actionlint reads action.yml and GitHub runs it.
name: action
on:
  pull_request:
    paths: [action.yml, packaging/**, .github/workflows/action.yml]
permissions:
  contents: read
jobs:
  reference:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: stable}
      - id: suite
        uses: ./
        with:
          url: mqtt://127.0.0.1:1883
          start: mqttcheck serve --listen 127.0.0.1:1883
          args: --depth quick v5/3.3
      - run: test -s "$RESULT"
        env:
          RESULT: ${{ steps.suite.outputs.result }}
