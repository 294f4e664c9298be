#!/usr/bin/env bash
# usage, as root: apt-install.sh PACKAGE…
# Installs packages for test.sh without starting or enabling their services: the tests start private servers.
# An interrupt ends the download at once, but lets dpkg finish, so that no package stays half configured.
set -euo pipefail

# The tests of this script give it another root.
root=${COORDINATION_APT_ROOT:-}
policy=$root/usr/sbin/policy-rc.d
export DEBIAN_FRONTEND=noninteractive COORDINATION_APT_INSTALL=1
install=(apt-get install -q -y --no-install-recommends)

remove_own_policy() { if grep -qs COORDINATION_APT_INSTALL "$policy"; then rm -f "$policy"; fi; }
trap remove_own_policy EXIT

apt-get update -q
"${install[@]}" --download-only "$@"

interrupted=no
trap 'interrupted=yes' INT TERM HUP
if [ ! -e "$policy" ]; then
    # This policy denies service starts only to this script's children, so it is harmless if SIGKILL leaves it behind.
    cat >"$policy" <<'POLICY'
#!/bin/sh
[ -z "${COORDINATION_APT_INSTALL:-}" ] || exit 101
POLICY
    chmod 755 "$policy"
fi
# In a session of its own, dpkg does not receive the terminal's Ctrl-C.
setsid --wait "${install[@]}" "$@"

if [ -d "$root/run/systemd/system" ]; then
    for package in "$@"; do systemctl disable --now "$package.service" || true; done
fi
[ $interrupted = no ] || exit 130
