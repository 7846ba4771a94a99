name: Configurator module
description: Builds and tests a handler module, then optionally pushes and signs it.

inputs:
  module:
    description: The file to build, as your scenarios name it, such as budget.wasm.
    required: true
  version:
    description: The version of configurator to install, such as 0.6.0. By default, the action uses the program on the PATH.
  working-directory:
    description: The folder of the module. All other paths are relative to it.
    default: .
  scenarios:
    description: A scenario file, or a folder with scenarios.
    default: .
  explore:
    description: If true, reruns each scenario with injected faults.
    default: "true"
  recordings:
    description: Folders of recordings, one on each line. The action fails if the module's output differs from them.
  reference:
    description: The reference to push to, such as ghcr.io/team/budget:1.2. By default, the action pushes nothing.
  sign:
    description: If true, signs the pushed module, and requires sign-key.
    default: "true"
  sign-key:
    description: The private key, as PEM text.
  sign-key-password:
    description: The password of an encrypted key.

# Inputs reach the scripts only as environment variables, so the shell never runs them as code.
runs:
  using: composite
  steps:
    - name: Install configurator
      if: inputs.version != ''
      shell: bash
      run: '"$GITHUB_ACTION_PATH/install.sh"'
      env:
        VERSION: ${{ inputs.version }}
        RELEASE_URL: ${{ github.server_url }}/${{ github.action_repository || github.repository }}/releases/download/v${{ inputs.version }}
    - name: Build and test
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      run: '"$GITHUB_ACTION_PATH/test.sh"'
      env:
        MODULE: ${{ inputs.module }}
        SCENARIOS: ${{ inputs.scenarios }}
        EXPLORE: ${{ inputs.explore }}
        RECORDINGS: ${{ inputs.recordings }}
    - name: Push and sign
      if: inputs.reference != ''
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      run: '"$GITHUB_ACTION_PATH/push.sh"'
      env:
        MODULE: ${{ inputs.module }}
        REFERENCE: ${{ inputs.reference }}
        SIGN: ${{ inputs.sign }}
        SIGN_KEY: ${{ inputs.sign-key }}
        COSIGN_PASSWORD: ${{ inputs.sign-key-password }}
