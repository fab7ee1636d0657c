name: restate-lint
description: Check captures of Restate cluster metadata, or hold them against their accepted reports

inputs:
  snapshots:
    description: Files, directories, archives, or DIR/... for every capture below a directory; one on a line
    required: true
  command:
    description: check, or golden check
    default: check
  arguments:
    description: More arguments, one on a line, such as --fail-on=warning
    default: ""
  sarif:
    description: The file that check writes SARIF to; none if it is empty
    default: ""
  version:
    description: The release to download, such as 0.1.0. Without it, the action builds what it was taken from, for which Go has to be there
    default: ""

outputs:
  exit-code:
    description: What the program exited with; the action fails where it is not 0
    value: ${{ steps.run.outputs.exit-code }}
  sarif:
    description: The SARIF file; empty if none was written
    value: ${{ steps.run.outputs.sarif }}

runs:
  using: composite
  steps:
    # Inputs reach the scripts by the environment only: in the text of a script, they would be executed.
    - shell: bash
      run: bash "$ACTION/install.sh"
      env:
        ACTION: ${{ github.action_path }}
        ACTION_REPOSITORY: ${{ github.action_repository }}
        ACTION_REF: ${{ github.action_ref }}
        VERSION: ${{ inputs.version }}
    - id: run
      shell: bash
      run: bash "$ACTION/run.sh"
      env:
        ACTION: ${{ github.action_path }}
        COMMAND: ${{ inputs.command }}
        SNAPSHOTS: ${{ inputs.snapshots }}
        ARGUMENTS: ${{ inputs.arguments }}
        SARIF: ${{ inputs.sarif }}
