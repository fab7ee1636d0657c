package rules

// "go generate ./rules" rewrites the generated files that depend on the rules, their documentation
// or their findings. It does not change the expectations that are written by hand: the test cases
// of the rules, cases.yaml, the test scripts and the examples in the manual.

// The table in README.md, the steps of all rules, and the example in CONTRIBUTING.md.
//go:generate go -C .. test ./rules ./rules/nodes -run ^(TestReadme_ListsEveryRule|TestRules_StepsMatchGolden|TestContributing_ShowsExampleRule)$ -update

// The recorded decisions of the check command for each real capture. With -short, the test skips
// its other assertions.
//go:generate go -C .. test ./internal/testing/cases -short -run ^TestAllCaptures$ -update

// The golden files and the sample reports that are made with all rules.
//go:generate go -C .. test ./golden -run ^TestCaptures_MatchGoldens$ -update
//go:generate go -C .. test ./internal/commands/format -run ^(TestAnswer_MarkdownAndHTMLGoldens|TestFormats_ComprehensiveReport)$ -update
//go:generate go -C .. test ./internal/postmortem/timeline -run ^(TestTimeline_RealSeries|TestTimeline_ListsTheHistoryOfAStore|TestTimeline_IsTrueOnAnyMixOfARecording)$ -update
//go:generate go -C .. test ./internal/gates/upgrade -run ^TestEvaluate_RealCaptures$ -update
//go:generate go -C .. test ./internal/gates/removable -run ^TestRemoval_RealCaptures$ -update
