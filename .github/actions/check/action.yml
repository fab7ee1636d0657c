name: restate-lint
description: Check exported Restate metadata for nodesets that reference absent nodes and other problems, or compare reports with golden files

inputs:
  captures:
    description: The captures to check, one per line. Each is a file, a directory, an archive, or DIR/... for every capture in a directory tree
    required: true
  command:
    description: The command to run, either check or golden check
    default: check
  arguments:
    description: Additional arguments, one per line, such as --fail-on=warning
    default: ""
  sarif:
    description: Path of the SARIF file that check writes; if empty, no SARIF file is written
    default: ""
  version:
    description: The release to download, such as 0.1.0. If empty, the action builds restate-lint from source, which requires Go
    default: ""

outputs:
  exit-code:
    description: Exit code of restate-lint; the action fails unless it is 0
    value: ${{ steps.run.outputs.exit-code }}
  sarif:
    description: Path of the SARIF file; empty if none was written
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
        CAPTURES: ${{ inputs.captures }}
        ARGUMENTS: ${{ inputs.arguments }}
        SARIF: ${{ inputs.sarif }}
