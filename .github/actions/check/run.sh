# Runs restate-lint. Findings become workflow annotations, a job summary and, optionally, SARIF.
set -euo pipefail

. "$ACTION/fail.sh"

# lines TEXT reads the non-empty lines of TEXT into the array "list".
lines() {
  list=()
  while IFS= read -r line || [ -n "$line" ]; do
    line=${line%$'\r'}
    if [ -n "$line" ]; then list+=("$line"); fi
  done <<<"$1"
}

lines "$CAPTURES"
[ ${#list[@]} -gt 0 ] || fail "captures: at least one path is required"
captures=("${list[@]}")
lines "$ARGUMENTS"
arguments=(${list[@]+"${list[@]}"})
case $SARIF in
  *$'\n'* | *$'\r'*) fail "sarif: the path must not contain line breaks" ;;
esac

page=$RUNNER_TEMP/restate-lint/page.md
rm -f "$page"
case $COMMAND in
  check)
    command=(check --format=github "--format=markdown=$page")
    case $'\n'$ARGUMENTS in
      *$'\n--root'*) ;; # a second value would be a usage error
      *) command+=("--root=$GITHUB_WORKSPACE") ;;
    esac
    if [ -n "$SARIF" ]; then command+=("--format=sarif=$SARIF"); fi
    ;;
  "golden check")
    command=(golden check --format=github "--format=markdown=$page")
    [ -z "$SARIF" ] || fail "sarif: golden check does not support SARIF output"
    ;;
  *) fail "command: must be check or golden check" ;;
esac

code=0
"$RUNNER_TEMP/restate-lint/restate-lint" "${command[@]}" ${arguments[@]+"${arguments[@]}"} -- "${captures[@]}" 2>"$page.err" || code=$?
cat "$page.err" >&2

# After a wrong argument, the reports only repeat the error message, and there is no annotation.
if [ "$code" = 2 ] && grep -qs '^- restate-lint: nothing was checked: ' "$page"; then
  rm -f -- "$page"
  SARIF=
fi

# A crash leaves no report either, but only an error message.
if [ "$code" != 0 ] && [ ! -s "$page" ]; then
  message=$(head -n 20 "$page.err")
  report_failure "${message:-restate-lint exited with $code}"
fi

# GitHub limits a job summary to 1 MiB.
if [ -f "$page" ]; then
  if [ "$(wc -c <"$page")" -le 1000000 ]; then
    cat "$page" >>"$GITHUB_STEP_SUMMARY"
  else
    { head -n 1 "$page" && printf '\nThe report is too large for a job summary. See the job log.\n'; } >>"$GITHUB_STEP_SUMMARY"
  fi
fi
echo "exit-code=$code" >>"$GITHUB_OUTPUT"
if [ -n "$SARIF" ] && [ -f "$SARIF" ]; then printf 'sarif=%s\n' "$SARIF" >>"$GITHUB_OUTPUT"; fi
exit "$code"
