name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Not in the gate, whose result depends only on the commit: a new advisory needs no change.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - run: npm audit --omit=dev --audit-level=moderate
      # The tools, and the packages that are bundled into the console.
      - run: npm audit --audit-level=high
      - run: npm audit --audit-level=high --prefix scripts/site

  nightly:
    strategy:
      fail-fast: false
      matrix:
        command:
          - verify --only workflows site full isolated package containers release examples console sso
          - verify --only chaos threads tiering upgrade schemas
          - verify --only kafka
          - verify --only k8s
          - verify --only sim tla
          - explore
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          fetch-depth: 0 # the upgrade tests run earlier releases
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version-file: e2e/kube/go/go.mod
          cache: false
      # The Kubernetes suites need root.
      - run: |
          status=0
          sudo env "PATH=$PATH" .ci/${{ matrix.command }} --minutes 330 || status=$?
          if ((status != 3)); then exit "$status"; fi
          echo '::warning::Some suites did not run'
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        if: failure()
        with:
          name: logs-${{ strategy.job-index }}
          path: .cache/ci/
          include-hidden-files: true
