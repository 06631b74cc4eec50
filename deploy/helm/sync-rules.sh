#!/usr/bin/env bash
# Copies the Prometheus rules into the chart, because a chart reads only its own files. HelmChartTest compares them.
set -euo pipefail
CDPATH="" cd "$(dirname "${BASH_SOURCE[0]}")"
rm -f flotilla/files/*.yml
cp ../prometheus/rules/*.yml flotilla/files/
