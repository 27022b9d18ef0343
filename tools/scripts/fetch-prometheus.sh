#!/usr/bin/env bash
# Usage: fetch-prometheus.sh DIR
#
# Unpacks prometheus and promtool from Debian's package into DIR, without installing it.
set -euo pipefail
mkdir -p "$1/deb"
cd "$1/deb"
apt-get download -qq prometheus || { apt-get update -qq && apt-get download -qq prometheus; }
dpkg -x prometheus_*.deb .
mv usr/bin/prometheus usr/bin/promtool ..
cd ..
rm -r deb
