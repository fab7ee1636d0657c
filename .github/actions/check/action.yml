name: restate-lint
description: Check captures of Restate cluster metadata, or compare them with their golden files

inputs:
  snapshots:
    description: Files, directories, archives, or DIR/... for every capture below a directory; one per line
    required: true
  command:
    description: check, or golden check
    default: check
  arguments:
    description: More arguments, one per line, such as --fail-on=warning
    default: ""
  sarif:
    description: Path of the SARIF file that check writes; empty for none
    default: ""
  version:
    description: The release to download, such as 0.1.0. If empty, the action builds its own source, which needs Go
    default: ""

outputs:
  exit-code:
    description: Exit code of restate-lint; the action fails unless it is 0
    value: ${{ steps.run.outputs.exit-code }}
  sarif:
    description: The SARIF file; empty if none was written
    value: ${{ steps.run.outputs.sarif }}

runs:
  using: composite
  steps:
    # Inputs are passed through the environment. Interpolating them would allow script injection.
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
