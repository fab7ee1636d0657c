package remediation

import (
	"cmp"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
)

// A Request holds the needs of one condition, finding or command.
type Request struct {
	Needs actions.Needs
	Stage Stage

	// topic is that of the conditions that made the request, or 0 for any other request.
	topic health.Topic
}

// A Stage is a section of a plan. The needs of one stage are merged and ordered together, and all
// its steps precede those of the next stage.
type Stage int

// The stages, in order.
const (
	// Repair is for the conditions of the cluster, for errors, and for the blockers of a command.
	Repair Stage = iota
	// Prepare, Change and FollowUp surround a change that the operator has asked about.
	Prepare
	Change
	FollowUp
	// Later is for warnings. Its steps are in Plan.LaterSteps.
	Later
	// Aside is for requests whose steps stay with their finding, and get no number. Each one is
	// planned on its own, for the cluster as it is after all other stages.
	Aside
)

// A Plan is the result of Diagnosis.Plan. Its steps are numbered from 1, through both lists.
type Plan struct {
	// Steps are those of the stages before Later. The list is never nil.
	Steps []actions.Step
	// LaterSteps are those of the stage Later.
	LaterSteps []actions.Step

	parts [][]*placedStep // by request
}

// Part returns, in order, the steps that meet the needs of the given requests, with the steps that
// they depend on. Requests are given by their index in the call of Diagnosis.Plan. The result is
// never nil.
func (p *Plan) Part(requests ...int) []actions.Step {
	var placed []*placedStep
	for _, i := range requests {
		placed = append(placed, p.parts[i]...)
	}
	slices.SortFunc(placed, func(a, b *placedStep) int { return cmp.Compare(a.position, b.position) })
	steps := []actions.Step{}
	for _, s := range slices.Compact(placed) {
		steps = append(steps, s.Step)
	}
	return steps
}

// A placedStep is a step in its final form.
type placedStep struct {
	actions.Step
	position int // among all steps, including those without a number
}

// Plan merges and orders the needs of the requests, and runs them on a model of the cluster.
//
// Within a stage, needs are ordered by the phases of their actions. A step whose precondition fails
// in the model is preceded by the steps that establish it, and one whose precondition is unknown by
// a check. If nothing can establish it, the step is left out, and the stage ends with a step of the
// action NoKnownRepair that states what remains. Needs that earlier steps have met get no step.
//
// To include what the conditions of the cluster need, pass the result of Requests.
func (d *Diagnosis) Plan(requests ...Request) *Plan {
	plan := &Plan{Steps: []actions.Step{}, parts: make([][]*placedStep, len(requests))}
	requests = withExclusiveNeeds(requests)
	runs := []*run{{model: d.capturedModel(), branch: actions.DiskLost}}
	if slices.ContainsFunc(requests, func(r Request) bool { return slices.ContainsFunc(r.Needs, isKeptDiskNeed) }) {
		runs = []*run{{model: runs[0].model, branch: actions.DiskKept}, runs[0]}
	}
	var byStage [Aside + 1][]int
	for i, request := range requests {
		byStage[request.Stage] = append(byStage[request.Stage], i)
	}
	position := 0
	planStage := func(runs []*run, members []int, isNumbered bool) (steps []actions.Step) {
		for _, placed := range runStage(runs, requests, members) {
			if position++; isNumbered {
				placed.Number = position
			}
			placed.position, steps = position, append(steps, placed.Step)
		}
		for _, r := range runs {
			r.collectParts(plan.parts)
		}
		return steps
	}
	for _, members := range byStage[:Later] {
		plan.Steps = append(plan.Steps, planStage(runs, members, true)...)
	}
	plan.LaterSteps = planStage(runs, byStage[Later], true)
	for _, i := range byStage[Aside] {
		var forks []*run
		for _, r := range runs {
			if r.branch == actions.DiskLost || slices.ContainsFunc(requests[i].Needs, isKeptDiskNeed) { // no choice concerns the others
				forks = append(forks, r.fork())
			}
		}
		planStage(forks, []int{i}, false)
	}
	return plan
}

func isKeptDiskNeed(n actions.Need) bool { return n.Branch == actions.DiskKept }

// withExclusiveNeeds returns requests, or, if one of them has an exclusive action, a copy in which
// all have the needs of that request.
func withExclusiveNeeds(requests []Request) []Request {
	i := slices.IndexFunc(requests, func(r Request) bool {
		return r.Stage != Aside && slices.ContainsFunc(r.Needs, func(n actions.Need) bool { return entryOf(n.Action).isExclusive })
	})
	if i < 0 {
		return requests
	}
	return slices.Repeat([]Request{{Needs: requests[i].Needs}}, len(requests))
}

// runStage plans the requests with the indexes members in each run, and returns the new steps as
// one list. Those in which two runs differ form the two branches.
func runStage(runs []*run, requests []Request, members []int) []*placedStep {
	var added [][]*placedStep
	for _, r := range runs {
		added = append(added, r.planStage(requests, members))
	}
	if len(runs) == 1 {
		return added[0]
	}
	kept, lost := added[0], added[1]
	common := func(k, l int) bool {
		if !kept[k].Equal(lost[l].Step) {
			return false
		}
		runs[1].replace(lost[l], kept[k])
		return true
	}
	before, after, shorter := 0, 0, min(len(kept), len(lost))
	for before < shorter && common(before, before) {
		before++
	}
	for before+after < shorter && common(len(kept)-1-after, len(lost)-1-after) {
		after++
	}
	for i, branch := range [][]*placedStep{kept[before : len(kept)-after], lost[before : len(lost)-after]} {
		for _, placed := range branch {
			placed.Branch, placed.When = runs[i].branch, branchCondition(runs[i].branch, runs[0].model.disks, runs[0].model.nodes())
		}
	}
	return slices.Concat(kept[:len(kept)-after], lost[before:len(lost)-after], kept[len(kept)-after:])
}

// A run follows the steps of a plan on the model, for one outcome of its choice. A copy is
// independent of the original, because the lists are only appended to after slices.Clip, or
// replaced.
type run struct {
	model  model
	branch actions.Branch
	// queue holds the needs of the current stage that have no step yet, in order.
	queue []queuedNeed
	done  []doneStep
	// claims link the requests of the current stage to their steps.
	claims []claim
}

// A queuedNeed is a need with its place in the order, and the indexes of the requests that have it.
type queuedNeed struct {
	actions.Need
	rank     int
	requests []int
	// follows is the index in run.done of the step that this need completes, or -1.
	follows int
}

// A doneStep is a step that the run has applied to its model.
type doneStep struct {
	placed *placedStep
	need   actions.Need
	before model
	// prerequisites are the indexes of the steps that establish its preconditions, and follows is as
	// in a queuedNeed.
	prerequisites []int
	follows       int
}

// A claim states that the step with an index in run.done belongs to some requests.
type claim struct {
	step     int
	requests []int
}

func (r *run) fork() *run {
	fork := *r
	fork.done, fork.claims = slices.Clip(r.done), slices.Clip(r.claims)
	return &fork
}

// replace makes the run refer to a step of another run that is equal to its own.
func (r *run) replace(own, other *placedStep) {
	r.done = slices.Clone(r.done)
	r.done[slices.IndexFunc(r.done, func(s doneStep) bool { return s.placed == own })].placed = other
}

// maxSteps limits the steps of one stage, because hostile input can have thousands of findings.
const maxSteps = 50

// planStage adds the steps for the requests with the indexes members, and returns them.
func (r *run) planStage(requests []Request, members []int) (added []*placedStep) {
	start := len(r.done)
	r.claims, r.queue = nil, r.model.expect(mergeRequests(requests, members, r.branch))
	for len(r.queue) > 0 {
		next := r.queue[0]
		r.queue = r.queue[1:]
		if next.follows < 0 && r.claimEarlierStep(next) {
			continue
		}
		if len(r.done)-start >= maxSteps {
			next.Need = actions.CaptureAgain.Described(
				"Capture the cluster again, and follow the new report: more steps remain than this plan lists.")
			if r.claimEarlierStep(next) {
				continue
			}
		}
		attempt := r.fork()
		if remainder := attempt.place(next, 0); remainder == nil {
			*r = *attempt
		} else { // steps that only prepare this one would be in vain
			r.enqueue(*remainder, next.requests, -1)
		}
	}
	outages := filter(members, func(i int) bool { return requests[i].topic == health.TopicOutage })
	if len(outages) > 0 {
		if remains := r.model.remainingOutage(); remains != nil {
			r.apply(queuedNeed{Need: actions.Need{Action: actions.NoKnownRepair, Do: remains}, requests: outages, follows: -1}, nil)
		}
	}
	for _, step := range r.done[start:] {
		added = append(added, step.placed)
	}
	return added
}

// mergeRequests returns the needs that the requests with the indexes members have in branch, merged
// and in order.
func mergeRequests(requests []Request, members []int, branch actions.Branch) (queue []queuedNeed) {
	var same []actions.Needs
	indexByKey := make(map[needKey]int)
	for _, member := range members {
		needs := filter(requests[member].Needs, func(n actions.Need) bool { return n.Branch == "" || n.Branch == branch })
		for k, rank := range ranks(needs) {
			key := keyOf(&needs[k])
			i, known := indexByKey[key]
			if !known {
				i, indexByKey[key] = len(queue), len(queue)
				queue, same = append(queue, queuedNeed{rank: rank, follows: -1}), append(same, nil)
			}
			if same[i] = append(same[i], needs[k]); !known || queue[i].requests[len(queue[i].requests)-1] != member {
				queue[i].requests = append(queue[i].requests, member)
			}
		}
	}
	for i := range queue {
		queue[i].Need = mergeNeeds(same[i])
	}
	slices.SortStableFunc(queue, func(a, b queuedNeed) int { return cmp.Compare(a.rank, b.rank) })
	return queue
}

// ranks returns the place of each need in the order of a stage. That is the place of its action in
// the catalog, except that an independent need stays directly behind the need that it follows in
// the list, or else directly before the next one.
func ranks(needs actions.Needs) []int {
	ranks := make([]int, len(needs))
	anchor := slices.IndexFunc(needs, func(n actions.Need) bool { return !isIndependent(&n) })
	for i := range needs {
		switch {
		case anchor < 0:
			ranks[i] = rankOf(&actions.Need{Action: actions.EditConfiguration})
		case !isIndependent(&needs[i]):
			ranks[i], anchor = rankOf(&needs[i]), i
		default:
			ranks[i] = rankOf(&needs[anchor]) + cmp.Compare(i, anchor)
		}
	}
	return ranks
}

// rankOf returns the place of the need's action in the catalog, with room for neighbours. A need that
// forbids restarts in its own words is read before anything else is done.
func rankOf(n *actions.Need) int {
	if n.Risk == actions.RiskRestart {
		return 4*entryOf(actions.RecaptureNodes).index + 2
	}
	return 4 * entryOf(n.Action).index
}

// enqueue adds a need to the queue, or merges it with a queued one that has the same key.
func (r *run) enqueue(need actions.Need, requests []int, follows int) {
	queued := r.withdraw(need, requests)
	queued.follows = follows
	i := slices.IndexFunc(r.queue, func(other queuedNeed) bool { return other.rank > queued.rank })
	if i < 0 {
		i = len(r.queue)
	}
	r.queue = slices.Insert(slices.Clone(r.queue), i, queued)
}

// withdraw returns need, merged with the queued need that has the same key, if there is one. It
// takes that one out of the queue.
func (r *run) withdraw(need actions.Need, requests []int) queuedNeed {
	key := keyOf(&need)
	if i := slices.IndexFunc(r.queue, func(q queuedNeed) bool { return q.Action == need.Action && keyOf(&q.Need) == key }); i >= 0 {
		need, requests = mergeNeeds(actions.Needs{r.queue[i].Need, need}), slices.Concat(r.queue[i].requests, requests)
		r.queue = slices.Delete(slices.Clone(r.queue), i, i+1)
	}
	return queuedNeed{need, rankOf(&need), requests, -1}
}

// claimEarlierStep reports whether the need is already met, and gives its requests the step that
// met it, if there is one.
func (r *run) claimEarlierStep(need queuedNeed) bool {
	var step int
	if isDone := entryOf(need.Action).isDone; isDone == nil {
		if step = slices.IndexFunc(r.done, func(s doneStep) bool { return covers(&s.need, &need.Need) }); step < 0 {
			return false
		}
	} else if isDone(&r.model, need.Args) {
		step = r.stepThatAchieved(func(m *model) bool { return isDone(m, need.Args) })
	} else {
		return false
	}
	if step >= 0 {
		r.claims = append(r.claims, claim{step, need.requests})
	}
	return true
}

// stepThatAchieved returns the index of the latest step before which holds was false, or -1. holds
// must be true in the present model.
func (r *run) stepThatAchieved(holds func(*model) bool) int {
	for i := len(r.done) - 1; i >= 0; i-- {
		if entryOf(r.done[i].need.Action).effect != nil && !holds(&r.done[i].before) {
			return i
		}
	}
	return -1
}

// maxDepth limits how many steps can wait for each other's preconditions.
const maxDepth = 6

// place adds a step for the need, after the steps that establish or check its preconditions. If one
// cannot be established, it returns the need that states what remains, and the run must be
// discarded. depth is the number of steps that wait for this one.
func (r *run) place(need queuedNeed, depth int) (remainder *actions.Need) {
	a, start := entryOf(need.Action), len(r.done)
	var attempts []unmetPrecondition
	for {
		if a.isDone != nil && r.claimEarlierStep(need) { // a prerequisite may have met it
			return nil
		}
		unmet := a.firstUnmet(&r.model, need.Args)
		if unmet.precondition == nil {
			break
		}
		remedy := unmet.remedy(&r.model, need.Args)
		if len(remedy) == 0 || depth == maxDepth || slices.Contains(attempts, unmet) {
			return unmet.remainder(&r.model, need.Args)
		}
		attempts = append(attempts, unmet)
		for _, prerequisite := range mergeRequests([]Request{{Needs: remedy}}, []int{0}, r.branch) {
			if remainder := r.place(r.withdraw(prerequisite.Need, need.requests), depth+1); remainder != nil {
				return remainder
			}
		}
	}
	var prerequisites []int
	for i := start; i < len(r.done); i++ {
		prerequisites = append(prerequisites, i)
	}
	for _, p := range a.requires {
		if i := r.stepThatAchieved(func(m *model) bool { return p.holds(m, need.Args) == sim.Yes }); i >= 0 {
			prerequisites = append(prerequisites, i)
		}
	}
	r.apply(need, prerequisites)
	return nil
}

// apply adds the step for a need whose preconditions hold, and applies its effect to the model.
func (r *run) apply(need queuedNeed, prerequisites []int) {
	a, before := entryOf(need.Action), r.model
	step := a.instantiate(&before, &need.Need)
	r.model = before.after(&need.Need)
	r.claims = append(r.claims, claim{len(r.done), need.requests})
	r.done = append(r.done, doneStep{&placedStep{Step: step}, need.Need, before, prerequisites, need.follows})
	if a.then != nil {
		for _, next := range a.then(&before, need.Args) {
			r.enqueue(next, need.requests, len(r.done)-1)
		}
	}
}

// collectParts adds to parts, by request, the steps that the requests of the current stage claim,
// with those that they depend on and those that complete them.
func (r *run) collectParts(parts [][]*placedStep) {
	for _, c := range r.claims {
		related := []int{c.step}
		for k := 0; k < len(related); k++ {
			for i := range r.done {
				isRelated := r.done[i].follows == related[k] || slices.Contains(r.done[related[k]].prerequisites, i)
				if isRelated && !slices.Contains(related, i) {
					related = append(related, i)
				}
			}
		}
		for _, request := range c.requests {
			for _, i := range related {
				parts[request] = append(parts[request], r.done[i].placed)
			}
		}
	}
}
