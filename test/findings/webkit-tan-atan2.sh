#!/usr/bin/env bash
# WebKitGTK 2.50: `tan(atan2(A, B))`, the usual way to divide two lengths in CSS, gives a wrong number.
#
# Expected: tan(atan2(640px, 1280px)) is 0.5, and so it is with 40rem or 100cqw in place of 640px.
# Observed: With a relative unit, the result is the tangent of the angle in degrees, read as radians.
# Remedy:   Measure the length with a script, and set a custom property without a unit.
#
# It needs Debian's webkit2gtk-driver, xvfb, xauth and curl.
set -euo pipefail

directory=$(mktemp -d)
trap 'rm -rf -- "$directory"' EXIT
cd -- "$directory"
cat >session.sh <<'SH'
WebKitWebDriver --port=24444 2>/dev/null &
trap "kill $!" EXIT
post() { curl -s --retry 20 --retry-connrefused --retry-delay 1 "http://127.0.0.1:24444/$1" -d "$2"; }
id=$(post session '{"capabilities":{}}' | sed 's/.*"sessionId":"\([^"]*\)".*/\1/')
for width in 640px 40rem 100cqw; do
  script="document.body.innerHTML = '<div style=container-type:inline-size;width:640px><p>';"
  script+="const p = document.querySelector('p'); p.style.scale = 'tan(atan2($width, 1280px))';"
  script+='return getComputedStyle(p).scale'
  echo "$width: $(post "session/$id/execute/sync" "{\"script\":\"$script\",\"args\":[]}")"
done
curl -s -X DELETE "http://127.0.0.1:24444/session/$id" >/dev/null
SH

cat >expected.txt <<'OUTPUT'
640px: {"value":"0.5"}
40rem: {"value":"7.174706"}
100cqw: {"value":"7.174706"}
OUTPUT

WEBKIT_DISABLE_COMPOSITING_MODE=1 NO_AT_BRIDGE=1 xvfb-run -a bash session.sh | tee actual.txt
if ! diff -u expected.txt actual.txt >&2; then
  echo 'FAIL: the behavior has changed.' >&2
  exit 1
fi
echo 'OK: the output matches.'
