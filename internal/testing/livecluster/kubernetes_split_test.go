//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// metadataRelease is the name of the second Helm release, and of its StatefulSet.
const metadataRelease = "restate-meta"

var (
	metadataPods      = []string{metadataRelease + "-0", metadataRelease + "-1", metadataRelease + "-2"}
	pastedListPattern = regexp.MustCompile(`Paste (\S+) as the whole list`)
)

// moveMetadataStore begins with three pods that list their headless Service, and follows removable until
// the pods of a second release have the metadata store. Afterwards, every pod must start twice.
func (s *statefulSet) moveMetadataStore() {
	pods := firstPods(3)
	s.awaitAllClear()
	s.op.isSetUp = true
	s.env = make(map[string]string)

	hasDropped := false
	for round := 0; !hasDropped; round++ {
		if round == 6 {
			productFault("the steps of %d reports have not led to a yes", round)
		}
		s.op.settle()
		answer := s.askAbout([]string{"removable", "--role", "metadata-server", strings.Join(pods, ",")}, recording.Expectation{})
		for _, step := range (recording.Situation{}).Plan(answer) {
			switch step.Action {
			case actions.AddMetadataServer:
				s.addMetadataPods()
			case actions.RestartWithChange:
				s.pasteList(step)
			case actions.DropRoles:
				s.rollOut("RESTATE_ROLES", `["admin","http-ingress","log-server","worker"]`)
				hasDropped = true
			default:
				s.take(step)
			}
			s.requireNoFailedStart()
		}
	}
	s.op.await("three members", showsCount(` Member `, 3), "status")
	s.follow(turnOnRollouts)
	for range 2 {
		s.restartGated(slices.Concat(pods, metadataPods))
		s.requireNoFailedStart()
	}
	s.awaitAllClear()
}

// addMetadataPods follows "Adding metadata pods". They join through the Service of the first release.
func (s *statefulSet) addMetadataPods() {
	s.wantExit(0, s.helm+` install "$RELEASE" "$CHART" -f values.yaml --set joins=restate --set-json "env=$ENV"`,
		"RELEASE="+metadataRelease, `ENV={"RESTATE_ROLES": "[metadata-server,http-ingress]"}`)
	s.op.await("six members", showsCount(` Member `, 6), "status")
	s.wantExit(0, "kubectl wait pods --all --for condition=Ready --timeout 2m")
}

// pasteList gives the list that step prints to the pods of both releases, all of which it must name.
func (s *statefulSet) pasteList(step recording.Step) {
	const variable = "RESTATE_METADATA_CLIENT__ADDRESSES"
	match := pastedListPattern.FindStringSubmatch(step.Do)
	if match == nil || len(step.Nodes()) != 6 {
		productFault("want a list to paste for six nodes, got: %s", step.Do)
	}
	s.rollOut(variable, match[1])
	s.must(`kubectl patch statefulset "$RELEASE" --patch '{"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}}'
		kubectl set env "statefulset/$RELEASE" "$SETTING"`, "RELEASE="+metadataRelease, "SETTING="+variable+"="+match[1])
	s.restartGated(metadataPods)
}

// rollOut follows "Upgrading, or changing a setting" for a variable of the first release.
func (s *statefulSet) rollOut(variable, value string) {
	s.env[variable] = value
	s.deployHeldBack(s.release)
	s.op.ledger.watch(func() { s.follow(replacePods, "PODS="+strings.Join(firstPods(3), " ")) })
}

// restartGated restarts pods of either release with the script of the manual, while the client writes.
func (s *statefulSet) restartGated(pods []string) {
	for some := range slices.Chunk(pods, 3) { // to stay within recipeTimeout
		s.op.ledger.watch(func() { s.wantExit(0, "sh rolling-restart.sh "+strings.Join(some, " ")) })
	}
}

// requireNoFailedStart makes it a product fault if the kubelet had to restart a container of the present
// pods. Deleting a pod resets that count, so call it after each round of restarts.
func (s *statefulSet) requireNoFailedStart() {
	var failures []error
	for _, pod := range s.get("pods").Get("items").Array() {
		if count := pod.Get("status.containerStatuses.0.restartCount").Int(); count > 0 {
			failures = append(failures, fmt.Errorf("%s exited %d times", pod.Get("metadata.name"), count))
		}
	}
	if len(failures) > 0 {
		productFault("%w: %w", errHiddenExit, errors.Join(failures...))
	}
}
