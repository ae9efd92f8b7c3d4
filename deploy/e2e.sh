#!/usr/bin/env bash
# Runs the scenarios of deploy/e2e, one after the other, on the current context of kubectl.
#
#   deploy/e2e.sh [--smoke | NAME...]          runs all scenarios, the smoke set, or the named ones
#   deploy/e2e.sh --list [--smoke | NAME...]   lists them, with what they need
#
# It ends with a table. target/e2e gets junit.xml, the output of each scenario, and the logs, events and resources of a failed one.
# The exit status is 1 if a scenario has failed, and 77 if all were skipped. e2e/common.sh and the scenarios have more settings.
#   E2E_IMAGE        image to test. By default deploy/local.sh builds and loads one, which it does only for a local cluster
#   E2E_TIME_LIMIT   of each scenario, in seconds; by default that of its header
#   E2E_<NAME>       false: skip that scenario, as in E2E_HELM=false
#
# Each script in deploy/e2e has header lines. Only the first or the last of these is required:
#   # Needs: jq root E2E_POWER   programs on the PATH, the user root, and variables. Without one of them, the scenario is skipped
#   # Smoke: yes                 belongs to the smoke set
#   # Minutes: 90                time limit; 60
#   # Scenario: no               is a part or a tool of scenarios
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "$0")/.." && pwd)
scenarios=$home/deploy/e2e reports=$home/target/e2e patience=${E2E_PATIENCE:-300}

usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; }
refuse() { echo "$*" >&2; exit 64; }
header() { sed -n "s/^# $2: *//p" "$scenarios/$1.sh" | paste -s -d ' ' -; } # NAME FIELD
minutes() { local given; given=$(header "$1" Minutes); echo "${given:-60}"; } # NAME
require_number() { [[ $2 =~ ^[1-9][0-9]*$ ]] || refuse "$1 is '$2'; it must be a whole number above 0"; } # FIELD VALUE

# --- the selection ------------------------------------------------------------------------------------------------------------
known=""
for file in "$scenarios"/*.sh; do
  name=$(basename "$file" .sh)
  [ "$(header "$name" Scenario)" != no ] || continue
  grep -q '^# Needs:' "$file" || refuse "$file has neither the line '# Needs: ...' nor '# Scenario: no'; add one"
  [[ $name =~ ^[a-z0-9-]+$ ]] || refuse "the name of $file is used for namespaces; give it only small letters, digits and hyphens"
  [[ $(header "$name" Smoke) =~ ^(yes)?$ ]] || refuse "Smoke of $file is '$(header "$name" Smoke)'; write yes, or remove the line"
  require_number "Minutes of $file" "$(minutes "$name")"
  known+=" $name"
done
require_number E2E_TIME_LIMIT "${E2E_TIME_LIMIT:-1}"
require_number E2E_PATIENCE "$patience"

chosen="" only_lists=false only_smoke=false
for word; do
  case $word in
    --list) only_lists=true ;;
    --smoke) only_smoke=true ;;
    --help | -h) usage; exit ;;
    -*) refuse "there is no option '$word'; see --help" ;;
    *)
      [[ $word != *" "* && "$known " == *" $word "* ]] || refuse "there is no scenario '$word'; choose from:$known"
      chosen+=" $word"
      ;;
  esac
done
if $only_smoke; then
  [ -z "$chosen" ] || refuse "--smoke chooses the scenarios itself; omit it, or omit:$chosen"
  for name in $known; do [ "$(header "$name" Smoke)" != yes ] || chosen+=" $name"; done
elif [ -z "$chosen" ]; then
  chosen=$known
fi
if $only_lists; then
  printf '%-12s %-5s %7s  %s\n' SCENARIO SMOKE MINUTES NEEDS
  for name in $chosen; do printf '%-12s %-5s %7s  %s\n' "$name" "$(header "$name" Smoke)" "$(minutes "$name")" "$(header "$name" Needs)"; done
  exit
fi

reason_to_skip() { # NAME: prints nothing if the scenario can run
  local switch need lacking=""
  switch=E2E_$(LC_ALL=C tr 'a-z-' 'A-Z_' <<<"$1")
  if [ "${!switch:-true}" != true ]; then echo "$switch is ${!switch}"; return; fi
  for need in $(header "$1" Needs); do
    if [ "$need" = root ]; then [ "$(id -u)" = 0 ]
    elif [[ $need =~ ^[[:upper:]][[:upper:][:digit:]_]*$ ]]; then [ -n "${!need:-}" ]
    else command -v "$need" >/dev/null
    fi || lacking+=" $need"
  done
  [ -z "$lacking" ] || echo "needs$lacking"
}

# --- one scenario -------------------------------------------------------------------------------------------------------------
need_image() {
  [ -z "${E2E_IMAGE:-}" ] || return 0
  "$home/deploy/local.sh" --image localhost/moorage:e2e ||
    { echo "no scenario has run, because there is no image; for a cluster that is not local, set E2E_IMAGE" >&2; exit 1; }
  # The images of other projects, such as curl's, must still be pulled.
  export E2E_IMAGE=localhost/moorage:e2e E2E_OTHER_PULL_POLICY=${E2E_OTHER_PULL_POLICY:-${E2E_PULL_POLICY:-IfNotPresent}} E2E_PULL_POLICY=Never
}
execute() { # NAME LOG: shows the output while it grows. Sets $status, and $stopped to the reason if the scenario had to be stopped
  local limit=${E2E_TIME_LIMIT:-$((60 * $(minutes "$1")))} pid deadline
  stopped="" status=0 deadline=$((SECONDS + limit))
  : >"$2"
  exec 3<"$2"
  # Job control gives the scenario a process group, so that a signal also reaches the command for which it waits.
  set -m
  bash "$scenarios/$1.sh" </dev/null >>"$2" 2>&1 3<&- &
  pid=$!
  set +m
  while kill -0 "$pid" 2>/dev/null; do
    if [[ -z $stopped && (-n $obstacle || $SECONDS -gt $deadline) ]]; then
      # The scenario now keeps its logs, and deletes its namespaces.
      stopped=${obstacle:-"exceeded its time limit of $limit s"} deadline=$((SECONDS + patience))
      kill -TERM -- "-$pid" 2>/dev/null || true
    elif [ $SECONDS -gt $deadline ]; then
      kill -KILL -- "-$pid" 2>/dev/null || true
    fi
    # Ctrl-C makes these fail.
    { cat <&3; sleep 0.2; } || true
  done
  wait "$pid" || status=$?
  kill -KILL -- "-$pid" 2>/dev/null || true
  cat <&3
}
namespaces() { kubectl get namespaces --request-timeout 20s --output 'jsonpath={range .items[*]}{.metadata.name} {.status.phase}{"\n"}{end}'; }
# Others may use the cluster too, so a new namespace is the scenario's only if it begins with that name or is being deleted.
await_namespaces() { # NAME FORMER-NAMESPACES: prints the problem if some remain
  local deadline=$((SECONDS + patience)) left
  while :; do
    left=$(namespaces | awk -v prefix="$1-" -v former=" $2 " '
      !index(former, " " $1 " ") && (index($1, prefix) == 1 || $2 == "Terminating") { printf " %s", $1 }') || left=" unknown, because kubectl fails"
    if [ -z "$left" ]; then return; fi
    if [ $SECONDS -ge $deadline ]; then echo "namespaces of $1 remain after $patience s:$left"; return; fi
    sleep 1
  done
}
last_line() { LC_ALL=C sed -n "s/^$1//p" "$2" | tail -n 1; } # PREFIX LOG
run() { # NAME: sets $result and $note
  local log=$reports/$1/output.log former remaining="" step
  former=$(namespaces | cut -d ' ' -f 1 | paste -s -d ' ' -) ||
    { result=FAILED note="kubectl cannot list the namespaces" obstacle="Kubernetes does not answer"; return; }
  printf '\n#### %s, on %s\n' "$1" "$(kubectl config current-context)"
  mkdir -p "$reports/$1"
  execute "$1" "$log"
  # curl ends with 77 too, so the status alone is no skip.
  if [[ -z $stopped && $status = 77 && $(tail -n 1 "$log") == "SKIPPED: "* ]]; then
    result=skipped note=$(last_line 'SKIPPED: ' "$log")
  elif [[ -z $stopped && $status = 0 ]]; then
    result=passed note=$(LC_ALL=C sed -n 's/^  *SKIPPED: /left out: /p' "$log" | paste -s -d ';' - | sed 's/;left out:/;/g')
  else
    step=$(last_line '== ' "$log") note=${stopped:-$(last_line 'FAILED: ' "$log")}
    result=FAILED note=${step:+in \"$step\": }${note:-exit status $status}
  fi
  [ -n "${E2E_KEEP:-}$obstacle" ] || remaining=$(await_namespaces "$1" "$former") || remaining="was interrupted"
  if [ -n "$remaining" ]; then result=FAILED note=${note:+$note; }$remaining obstacle=$remaining; fi
}

# --- the report ---------------------------------------------------------------------------------------------------------------
# XML forbids most control characters, and a log need not be valid UTF-8.
as_xml() { LC_ALL=C tr -c '\11\12\40-\176' '?' | cut -c 1-500 | sed 's/&/\&amp;/g; s/</\&lt;/g; s/>/\&gt;/g; s/"/\&quot;/g'; }
test_case() { # NAME SECONDS
  printf '  <testcase classname="e2e" name="%s" time="%d">' "$(as_xml <<<"$1")" "$2"
  case $result in
    passed) [ -z "$note" ] || printf '<system-out>%s</system-out>' "$(as_xml <<<"$note")" ;;
    skipped) printf '<skipped message="%s"/>' "$(as_xml <<<"$note")" ;;
    FAILED) printf '<failure message="%s">%s</failure>' "$(as_xml <<<"$note")" "$(tail -n 200 "$reports/$1/output.log" 2>/dev/null | as_xml)" ;;
  esac
  printf '</testcase>'
}

# Once it is set, no further scenario begins.
obstacle=""
trap 'obstacle="was interrupted"' HUP INT TERM
mkdir -p "$reports"
rm -f "$reports/junit.xml"
table=$(printf '%-12s %-7s %7s  %s' SCENARIO RESULT SECONDS NOTE) cases="" passed=0 failed=0 skipped=0 result="" previous=""
for name in $chosen; do
  # A scenario may be named several times, to find a rare failure.
  if [[ $result = FAILED && $name = "$previous" && -d $reports/$name ]]; then mv "$reports/$name" "$(mktemp -d "$reports/$name.XXXX")"; fi
  previous=$name
  rm -rf "${reports:?}/$name"
  result=skipped note=${obstacle:+not begun: $obstacle} seconds=0
  [ -n "$note" ] || note=$(reason_to_skip "$name")
  if [ -z "$note" ]; then
    need_image
    began=$SECONDS
    run "$name"
    seconds=$((SECONDS - began))
  fi
  case $result in passed) passed=$((passed + 1)) ;; skipped) skipped=$((skipped + 1)) ;; FAILED) failed=$((failed + 1)) ;; esac
  table+=$(printf '\n%-12s %-7s %7d  %s' "$name" "$result" "$seconds" "${note:0:240}")
  cases+=$'\n'$(test_case "$name" "$seconds")
done
printf '<?xml version="1.0" encoding="UTF-8"?>\n<testsuite name="e2e" tests="%d" failures="%d" errors="0" skipped="%d" time="%d">%s\n</testsuite>\n' \
  $((passed + failed + skipped)) "$failed" "$skipped" "$SECONDS" "$cases" >"$reports/junit.xml"
printf '\n%s\n\n%d passed, %d failed, %d skipped; the reports are in %s\n' "$table" "$passed" "$failed" "$skipped" "$reports"
[[ $failed = 0 && -z $obstacle ]] || exit 1
[ "$passed" != 0 ] || exit 77
