# Reports the failures of the action for which restate-lint writes no report.

# report_failure MESSAGE writes the first line of MESSAGE as an annotation, and all of it as the job
# summary. The indentation makes it a code block.
report_failure() {
  local first=${1%%$'\n'*}
  printf '::error title=restate-lint::%s\n' "${first//%/%25}"
  printf '# restate-lint failed: nothing could be checked\n\n    %s\n' "${1//$'\n'/$'\n    '}" >>"$GITHUB_STEP_SUMMARY"
}

fail() {
  report_failure "$1"
  exit 2
}
