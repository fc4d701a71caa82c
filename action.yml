name: mqttcheck
description: Test an MQTT broker or client against the MQTT 3.1.1 and 5.0 specifications
branding: {icon: check-circle, color: blue}

inputs:
  command:
    description: The command of mqttcheck, which is run, fuzz, soak or client.
    default: run
  url:
    description: Address of the broker, such as mqtt://localhost:1883. Give this or config, except for client.
  config:
    description: Target file that describes the broker. Without the input url it must have the address.
  start:
    description: Command that runs the broker, or for client the echo client, in the foreground.
  baseline:
    description: File that --write-baseline has recorded. Only a regression since then fails the step.
  args:
    description: Further arguments of the command. Quotes group words; nothing is expanded.
  version:
    description: >-
      Release to download, such as v1.2.3. The default is the tag by which the action is used.
      Without such a tag mqttcheck is built from the action's source, which needs Go.
  releases:
    description: Address of a mirror of the releases, with a folder for each tag.
    default: https://github.com/mqttcheck/mqttcheck/releases/download
  out:
    description: Folder for result.json, report.html, report.md and junit.xml, and for the findings of fuzz.
    default: mqttcheck-out
  artifact:
    description: Name under which the reports are uploaded. Empty uploads nothing.
    default: mqttcheck

outputs:
  exit-code:
    description: Exit code of the command.
    value: ${{ steps.run.outputs.exit-code }}
  result:
    description: Path of result.json, if the run wrote one.
    value: ${{ steps.run.outputs.result }}

# Inputs reach the scripts through the environment only.
runs:
  using: composite
  steps:
    - name: Install mqttcheck
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/packaging/install.sh"
      env:
        ACTION_REF: ${{ github.action_ref }}
        INPUT_VERSION: ${{ inputs.version }}
        INPUT_RELEASES: ${{ inputs.releases }}
    - name: Run mqttcheck
      id: run
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/packaging/run.sh"
      env:
        INPUT_COMMAND: ${{ inputs.command }}
        INPUT_URL: ${{ inputs.url }}
        INPUT_CONFIG: ${{ inputs.config }}
        INPUT_START: ${{ inputs.start }}
        INPUT_BASELINE: ${{ inputs.baseline }}
        INPUT_ARGS: ${{ inputs.args }}
        INPUT_OUT: ${{ inputs.out }}
    - name: Upload the reports
      if: always() && inputs.artifact != '' && steps.run.outputs.result != ''
      uses: actions/upload-artifact@v6
      with:
        name: ${{ inputs.artifact }}
        path: ${{ inputs.out }}
