package upgrade

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// A usage is a feature or an experimental option that the cluster uses.
type usage struct {
	kind compat.Kind
	// names has one name, except for a combination of storage features.
	names []string
	limit compat.Limit
	detection
}

// String returns a phrase such as "the partition feature vqueues".
func (u usage) String() string {
	if len(u.names) > 1 {
		return fmt.Sprintf("the %ss %s", u.kind, wording.JoinAnd(u.names))
	}
	return fmt.Sprintf("the %s %s", u.kind, u.names[0])
}

// maxUsages limits how many names of features, or of options, a report lists. It far exceeds the
// number of known names, so a list that was cut at this limit still contains some unknown names.
const maxUsages = 100

// firstNames sorts the given names, removes duplicates, and returns at most the first maxUsages.
func firstNames(names []string) []string {
	names = lists.SortedUnion(names)
	return names[:min(len(names), maxUsages)]
}

// firstKeys returns the keys of m in ascending order, but at most the first maxUsages.
func firstKeys[V any](m map[string]V) []string { return firstNames(slices.Collect(maps.Keys(m))) }

// featureUsages returns the cluster, partition and storage features in the capture.
func (e *evaluator) featureUsages() (usages []usage) {
	if e.Nodes != nil {
		for _, name := range firstNames(e.Nodes.Features) {
			found := detection{observed: []string{name}, positions: []text.Position{e.Nodes.FeaturesPos}}
			usages = append(usages, featureUsage(compat.ClusterFeature, name, found))
		}
	}
	byFeature := processorsByFeature(e.Capture)
	for _, name := range firstKeys(byFeature) {
		usages = append(usages, featureUsage(compat.PartitionFeature, name, observeProcessors(byFeature[name])))
	}
	return append(usages, e.storageFeatureUsages()...)
}

func featureUsage(kind compat.Kind, name string, found detection) usage {
	return usage{kind: kind, names: []string{name}, limit: compat.FeatureLimit(kind, name), detection: found}
}

// storageFeatureUsages returns a usage for each storage feature that was not measured, and one for
// each combination of measured ones. Those are combined because the releases that support them
// depend on the combination.
func (e *evaluator) storageFeatureUsages() (usages []usage) {
	limitOf := func(name string) compat.Limit { return compat.FeatureLimit(compat.StorageFeature, name) }
	isKnown := func(name string) bool { return limitOf(name).IsKnown() }
	byStorage := processorsBy(e.Capture, func(p *evidence.ProcessorStatus) []string { return p.StorageFeatures })
	var documented []string
	for _, name := range firstKeys(byStorage) {
		if limitOf(name).IsDocumented() {
			documented = append(documented, name)
		} else if isKnown(name) {
			continue
		}
		usages = append(usages, featureUsage(compat.StorageFeature, name, observeProcessors(byStorage[name])))
	}
	combinations := processorsBy(e.Capture, func(p *evidence.ProcessorStatus) []string {
		return []string{strings.Join(lists.Without(lists.SortedUnion(p.StorageFeatures), documented), "\n")}
	})
	delete(combinations, "")
	for _, combination := range firstKeys(combinations) {
		names := strings.Split(combination, "\n")
		if lists.All(names, isKnown) {
			found := observeProcessors(combinations[combination])
			usages = append(usages, usage{compat.StorageFeature, names, e.storageLimit(names), found})
		}
	}
	return usages
}

// declares reports whether the operator has listed name in Request.UsedFeatures.
func (e *evaluator) declares(name string) bool { return slices.Contains(e.request.UsedFeatures, name) }

// storageLimit returns which releases can run on a partition store (the local database of a
// replica) that has exactly the given features. If the operator declares that no option ever
// migrated the stores, they are assumed to have been created with these features.
func (e *evaluator) storageLimit(names []string) compat.Limit {
	if e.declares(NoFeature) && e.mayBeNewStore(names) {
		return compat.NewStoreLimit(names, e.newestEver)
	}
	return compat.StorageLimit(names)
}

// mayBeNewStore reports whether a partition store with exactly the given features may have been
// created with them, instead of being migrated. That requires that a release which has run in the
// cluster creates such stores. In addition, no option that migrates a store to one of these
// features may be known to be in use.
func (e *evaluator) mayBeNewStore(names []string) bool {
	migrates := func(option string) bool {
		return lists.Overlap(compat.OptionLimit(option, e.newestEver).Traces, names)
	}
	return compat.NewStoreLimit(names, e.newestEver).IsKnown() &&
		!slices.ContainsFunc(firstKeys(e.usedOptions()), migrates)
}

// isExperimental reports whether setting is the name of an experimental option, or is in a table
// called experimental. Servers ignore the table common, although release notes show it.
func isExperimental(setting string) bool {
	path := "." + setting + "."
	if strings.HasPrefix(path, ".common.") {
		return false
	}
	return strings.Contains(path, ".experimental-") || strings.Contains(path, ".experimental.")
}

// maxSettingDepth bounds the nesting of lists and tables in a value. No setting nests that deeply.
const maxSettingDepth = 10

// optionsWithin returns the experimental options that the setting name enables with value: the
// setting itself, or fields of the tables that value contains. As in the settings catalog, "[]"
// follows the name of a list. depth is the number of enclosing values.
func optionsWithin(name string, value any, depth int) (options []string) {
	table, _ := value.(map[string]any)
	switch {
	case value == false, depth > maxSettingDepth:
		return nil
	case isExperimental(name) && len(table) == 0:
		return []string{name}
	}
	list, _ := value.([]any)
	for _, element := range list {
		options = append(options, optionsWithin(name+"[]", element, depth+1)...)
	}
	for field, element := range table {
		options = append(options, optionsWithin(name+"."+field, element, depth+1)...)
	}
	return lists.SortedUnion(options)
}

// enabledOptions returns the evidence for each experimental option that a restate.toml or a running
// node enables, keyed by name.
func enabledOptions(capture *evidence.Capture) map[string]detection {
	options := make(map[string]detection)
	for _, config := range capture.Configs {
		for setting, value := range config.All() {
			for _, option := range optionsWithin(setting, value, 0) {
				name := text.Untrusted(option).String()
				found := options[name]
				found.add(config.Pos(setting), "%s sets %s", config.Source.Name, name)
				options[name] = found
			}
		}
	}
	if capture.Live == nil {
		return options
	}
	for i := range capture.Live.Settings {
		if setting := &capture.Live.Settings[i]; isExperimental(setting.Key) && !setting.IsDisabled() {
			name := text.Untrusted(setting.Key).String()
			found := options[name]
			found.add(setting.Pos(), "%v runs with %s", setting.Node, name)
			found.isLive = true
			options[name] = found
		}
	}
	return options
}

// usedOptions is like enabledOptions, but includes the options that the operator declares.
func (e *evaluator) usedOptions() map[string]detection {
	options := enabledOptions(e.Capture)
	for _, option := range compat.Options() {
		if id := compat.OptionLimit(option.Name, e.newestEver).ID; e.declares(id) {
			options[option.Name] = options[option.Name].withDeclaration(id)
		}
	}
	return options
}

// hiddenOptionVariables returns the experimental options that environment variables set to an
// unknown value: the running nodes do not report the value, and the operator has not declared it.
func (e *evaluator) hiddenOptionVariables() []string {
	hasAllSettings := e.IsFullyCaptured(documents.LiveConfig) &&
		len(nodesWithoutLiveSettings(e.Capture, func(*snapshots.Node) bool { return true })) == 0
	isHidden := func(name string) bool {
		// The table config omits the options that a node reads and that are disabled.
		setting := serverconfig.LookupSetting(name)
		isKnownDisabled := hasAllSettings && setting != nil && setting.IsReadBy(e.oldest)
		isShown := len(e.Live.SettingsOf(name)) > 0 || isKnownDisabled
		limit := compat.OptionLimit(name, e.newestEver)
		isDeclared := e.declares(limit.ID) || e.declares(NoFeature)
		isAnswered := limit.IsKnown() && isDeclared
		return isExperimental(name) && !isShown && !isAnswered
	}
	return firstNames(lists.Filter(e.EnvOverrides, isHidden))
}

// checkOptionVariables reports as unknown each experimental option that an environment variable
// sets to a value that neither the capture nor the operator gives.
func (e *evaluator) checkOptionVariables() {
	for _, name := range e.hiddenOptionVariables() {
		hasValue := func(c *serverconfig.Server) bool { return c.Get(name) != nil && !c.IsSetInFile(name) }
		if slices.ContainsFunc(e.Configs, hasValue) {
			continue // the capture also has the environment with its values
		}
		variable := text.Untrusted(serverconfig.VariableForSetting(name))
		e.reportUnknown(upgradeBlockedID, observation("%s is set", variable), &hazard{
			id:      "option-value-unknown",
			subject: hazardSubject{name: name},
			message: fmt.Sprintf("An environment variable sets %s, and the capture does not show its value.",
				text.Untrusted(name)),
			plannedActions: actions.List{actions.Recapture.Described(
				"Copy the compose file or Kubernetes manifest that sets {} into the capture's config "+
					"directory, or unset the variable.", variable.String())},
		})
	}
}

// optionUsages returns the experimental options in usedOptions that may have had an effect on the
// cluster, given that no node has run a release after newest. It leaves out an option that those
// releases ignore (see isOptionIgnored), unless a running node reports that option.
func (e *evaluator) optionUsages(newest cluster.Release) (usages []usage) {
	found := e.usedOptions()
	for _, name := range firstKeys(found) {
		limit := compat.OptionLimit(name, newest)
		switch {
		case name == compactSchemaOption && newest.Has(cluster.ReadsCompactSchema):
		// Skip the option: it is harmless until the schema registry changes, and rollbackHazards covers
		// that.
		case !found[name].isLive && e.isOptionIgnored(name, limit, newest):
		case len(limit.Traces) > 0 && lists.All(limit.Traces, e.hasFeature):
		// the features that it enables are the better evidence
		default:
			usages = append(usages, usage{compat.Option, []string{name}, limit, found[name]})
		}
	}
	return usages
}

// isOptionIgnored reports whether the named option has no effect on any release up to newest. That
// is so if only later releases read it, or if it is retired and its limit is not known. In the
// first case, all releases involved must be known patches, because a newer patch may already read
// the option.
func (e *evaluator) isOptionIgnored(name string, limit compat.Limit, newest cluster.Release) bool {
	if isIntroducedAfter(name, newest) {
		isKnownPatch := func(release cluster.Release) bool { return compat.JudgedAs(release) == release }
		return lists.All([]cluster.Release{e.oldest, e.newest, e.newestEver, newest}, isKnownPatch)
	}
	setting := serverconfig.LookupSetting(name)
	isRetired := setting != nil && !isReadByAny(setting, e.oldest, newest)
	return isRetired && !limit.IsKnown()
}

// isIntroducedAfter reports whether option is known, and no release up to the given one reads it.
func isIntroducedAfter(option string, release cluster.Release) bool {
	if setting := serverconfig.LookupSetting(option); setting != nil {
		return !isReadByAny(setting, compat.Release(0, 0), release)
	}
	return slices.ContainsFunc(compat.Options(), func(known compat.KnownOption) bool {
		return known.Name == option && known.Since.Compare(release) > 0
	})
}

// isReadByAny reports whether a release from oldest to newest may read setting.
func isReadByAny(setting *serverconfig.Setting, oldest, newest cluster.Release) bool {
	if setting.IsReadBy(oldest) || setting.IsReadBy(newest) {
		return true
	}
	return oldest.Compare(setting.Since) < 0 && setting.Since.Compare(newest) < 0
}

// hasFeature reports whether the capture shows a feature of any kind with the given name.
func (e *evaluator) hasFeature(name string) bool {
	return slices.ContainsFunc(e.features, func(u usage) bool { return slices.Contains(u.names, name) })
}

// checkCompatibility adds a finding for each feature or experimental option in use that the target
// release is not known to support. The first argument is the rule id for these findings. newest is
// the newest release that will have run before target does.
func (e *evaluator) checkCompatibility(check string, target, newest cluster.Release) {
	for _, used := range slices.Concat(e.features, e.optionUsages(newest)) {
		if used.limit.IsKnown() {
			e.checkUsage(check, used, target, newest)
			continue
		}
		e.reportUnknown(check, used.detection, &hazard{
			id:      "unknown-feature",
			subject: hazardSubject{name: used.names[0]},
			message: fmt.Sprintf("The cluster uses %v. "+
				"This version of restate-lint does not know which releases support it.", used),
			plannedActions: actions.List{actions.Inspect.Described(
				"Look up {} in Restate's release notes, or use a newer restate-lint.", used.names[0])},
		})
	}
}

// checkUsage adds a finding if the target release does not support the given feature or option, or
// is not known to support it. checkCompatibility calls it for each usage whose limit is known, and
// passes on its own parameters.
func (e *evaluator) checkUsage(check string, used usage, target, newest cluster.Release) {
	limitHazard := used.hazardFor(target)
	support := used.limit.Support(target)
	isNoOlder := target.Compare(newest) >= 0
	isUndocumentedOption := used.kind == compat.Option && !used.limit.IsDocumented()
	switch {
	case isNoOlder && used.kind == compat.Option, isNoOlder && support == compat.Unknown:
		// The cluster already runs with it, and target is no older.
	case support == compat.Unsupported:
		e.reportUnsupported(check, used, target)
	// the release itself is a blocker
	case target.Compare(compat.Lookup(newest).MinRollbackTo) < 0:
	case support == compat.Unknown && used.limit.IsAmbiguous:
		e.reportAmbiguous(check, used, target)
	case support == compat.Unknown:
		limitHazard.message = fmt.Sprintf(
			"The cluster uses %v. No measurement shows whether Restate %v can run on its data.", used, target)
		e.reportUnknown(check, used.detection, limitHazard)
	case isUndocumentedOption && !serverconfig.LookupSetting(used.names[0]).IsReadBy(target):
		f := newFinding(check, limitHazard.id, fmt.Sprintf("Data that only %s creates. "+
			"The rollback was measured with state, promises and plain invocations.", used.names[0]))
		f.Source = limitHazard.evidence
		e.report.addUndecided(f, "a test of the rollback with your own workload")
	}
}

// hazardFor returns the hazard of running the target release while the feature or option u is in
// use. The caller has to set its message.
func (u usage) hazardFor(target cluster.Release) *hazard {
	limitHazard := &hazard{
		id:            u.limit.ID,
		subject:       hazardSubject{u.names[0], target},
		evidence:      u.limit.Evidence(target),
		oldestAllowed: u.limit.Oldest(),
	}
	if !limitHazard.oldestAllowed.IsZero() {
		limitHazard.plannedActions = stayOn(limitHazard.oldestAllowed)
	}
	return limitHazard
}

// reportUnsupported adds a blocker which says that the target release does not support the given
// feature or option. An option has the same compat.Limit as the feature that it enables, so only
// one blocker is added for each limit.
func (e *evaluator) reportUnsupported(check string, used usage, target cluster.Release) {
	if slices.ContainsFunc(e.report.ofClass(Blocker), func(f Finding) bool { return f.Gate == used.limit.ID }) {
		return
	}
	limitHazard := used.hazardFor(target)
	limitHazard.isBlocker = true
	sentence := fmt.Sprintf("Restate %v does not support %v. ", target, used)
	limitHazard.message = strings.TrimSpace(sentence + used.limit.Consequence)
	e.reportHazard(limitHazard, check, used.detection)
}

// reportAmbiguous adds a finding of the class Unknown for storage features that the target release
// supports only in some cases. Whether it does depends on the order in which the data was migrated,
// which a capture does not show.
func (e *evaluator) reportAmbiguous(check string, used usage, target cluster.Release) {
	limitHazard := used.hazardFor(target)
	limitHazard.message = fmt.Sprintf("The cluster uses %v. Whether Restate %v can run on its data depends on the "+
		"order of the migrations, which a capture does not show.", used, target)
	if e.mayBeNewStore(used.names) {
		limitHazard.plannedActions = actions.List{actions.Inspect.Described(
			"If no option for these migrations was ever enabled, rerun with --uses {}. Otherwise stay on {} or newer.",
			NoFeature, limitHazard.oldestAllowed)}
		limitHazard.oldestAllowed = cluster.Release{}
	}
	e.reportUnknown(check, used.detection, limitHazard)
}

// checkOptionUpgrades adds a blocker if the cluster uses an experimental option with which an
// upgrade to target was measured to fail.
func (e *evaluator) checkOptionUpgrades(target cluster.Release) {
	options := e.usedOptions()
	for _, name := range firstKeys(options) {
		if failure := compat.UpgradeFailure(name, e.oldest, target); failure != "" {
			e.reportHazard(&hazard{
				id: "option-not-upgradable", isBlocker: true, evidence: failure,
				message: fmt.Sprintf("Restate %v cannot continue with data that %v wrote with %s.",
					target, e.oldest, name),
				plannedActions: actions.List{
					actions.NoKnownRepair.Described("A cluster that uses {} cannot be migrated.", name),
				},
			}, upgradeBlockedID, options[name])
		}
	}
	e.listEarlierOptions(upgradeBlockedID, target, func(option compat.KnownOption, _ compat.Limit) bool {
		return compat.UpgradeFailure(option.Name, e.oldest, target) != ""
	})
}

// checkOptionsApply checks the enabled experimental options against the target release. If that
// release was measured to fail when it first applies an option to a partition, the option is a
// blocker, unless all partitions have applied it already. If the capture does not show the
// partitions' state, the class is Unknown instead. ruleID is the rule under which the findings are
// reported.
func (e *evaluator) checkOptionsApply(ruleID string, target cluster.Release) {
	enabled := enabledOptions(e.Capture)
	showsPartitions := e.Document(documents.LiveProcessors) != nil
	for _, option := range compat.Options() {
		whereEnabled, isEnabled := enabled[option.Name]
		failure := compat.StartFailure(option.Name, target)
		if !isEnabled || failure == "" {
			continue
		}
		featuresOfOption := compat.OptionLimit(option.Name, target).Traces
		switch {
		case e.allPartitionsHave(featuresOfOption): // all partitions have applied the option already
		case showsPartitions:
			e.reportHazard(optionNotStartable(option.Name, target, failure), ruleID, whereEnabled)
		default:
			e.reportUnknown(ruleID, whereEnabled, optionNotStartable(option.Name, target, failure))
		}
	}
}

// optionNotStartable returns the blocking hazard for an option that the target release cannot apply
// to a partition. failure describes the measurement, and is the result of compat.StartFailure.
func optionNotStartable(option string, target cluster.Release, failure string) *hazard {
	return &hazard{
		id: "option-not-startable", isBlocker: true, evidence: failure, subject: hazardSubject{option, target},
		message: fmt.Sprintf("Restate %v cannot apply %s to a partition, "+
			"and the capture does not show that all partitions have applied it.", target, option),
		plannedActions: actions.List{actions.ChooseRelease.Described("Choose a newer patch than {}.", target)},
	}
}

// allPartitionsHave reports whether every partition has processors, and every processor has all the
// named partition or storage features. It returns false if names is empty.
func (e *evaluator) allPartitionsHave(names []string) bool {
	if len(names) == 0 || e.Live == nil || len(e.Live.Processors) == 0 {
		return false
	}
	for partition := range e.Partitions.All() {
		if len(e.Live.ProcessorsOf(partition.ID)) == 0 {
			return false
		}
	}
	return lists.All(e.Live.Processors, func(p evidence.ProcessorStatus) bool {
		return lists.IsSubset(names, slices.Concat(p.Features, p.StorageFeatures))
	})
}

// listUncapturedUsages lists as not checked the sources of features and options that the capture
// lacks, unless the operator declares that nothing else is in use.
func (e *evaluator) listUncapturedUsages() {
	if e.declares(NoFeature) {
		return
	}
	add := func(id, subject, missing string) {
		e.report.addUndecided(newFinding(upgradeBlockedID, id, subject), missing)
	}
	lacksNodes := e.Nodes == nil || e.IsFromCache(documents.NodesConfig)
	if e.newestEver.Has(cluster.FeatureFlags) && lacksNodes {
		add("cluster-features", "The features of the cluster.", string(documents.NodesConfig))
	}
	if e.newestEver.Has(cluster.FeatureFlags) && e.Document(documents.LiveProcessors) == nil {
		add("partition-features", "The features and storage features of the partitions.",
			string(documents.LiveProcessors))
	}
	if _, isUncaptured := e.missingFeatureColumns(); isUncaptured {
		add("partition-features", "The features and storage features of the partitions.",
			"the feature columns of "+string(documents.LiveProcessors))
	}
	if missing := missingSettings(e.Capture); missing != "" {
		add("options", "The experimental options of the nodes, and the settings that the target ignores.", missing)
	}
}

// An optionFilter selects experimental options.
type optionFilter func(compat.KnownOption, compat.Limit) bool

// listEarlierOptions adds an undecided finding that lists the options which are not in use now, but
// would be a problem for target if they had ever been enabled. isProblem selects those options.
func (e *evaluator) listEarlierOptions(check string, target cluster.Release, isProblem optionFilter) {
	if e.declares(NoFeature) {
		return
	}
	used := e.usedOptions()
	var names, ids []string
	for _, option := range compat.Options() {
		_, isUsed := used[option.Name]
		if limit := compat.OptionLimit(option.Name, e.newestEver); !isUsed && isProblem(option, limit) {
			names = append(names, option.Name)
			ids = append(ids, limit.ID)
		}
	}
	if len(names) > 0 {
		title := fmt.Sprintf(
			"Whether one of these options was ever enabled, which can make the data unusable for Restate %v: %s.",
			target, strings.Join(names, ", "))
		missing := fmt.Sprintf("--uses %s if so, otherwise --uses %s", strings.Join(ids, ","), NoFeature)
		e.report.addUndecided(newFinding(check, "earlier-options", title), missing)
	}
}

// mayPreventRollback reports whether option may prevent a rollback to target unnoticed: the option
// would prevent the rollback if it had ever been enabled, and the capture would not show that it
// was.
func (e *evaluator) mayPreventRollback(option compat.KnownOption, limit compat.Limit, target cluster.Release) bool {
	switch {
	case option.Name == compactSchemaOption, option.Name == protocol7Option && !mayUseProtocol7(e.Capture):
		return false
	case option.Since.Compare(e.newestEver) > 0, target.Compare(e.newestEver) >= 0:
		return false
	// an older node would omit the traces
	case len(limit.Traces) > 0 && option.Since.Compare(e.oldest) <= 0:
		return false
	}
	return limit.Support(target) != compat.Supported
}

// stayOn returns the advice to stay on the given release or a newer one. It is for a hazard that
// can be avoided only by choosing a newer target.
func stayOn(oldest cluster.Release) actions.List {
	release := strings.TrimSuffix(oldest.String(), ".0")
	return actions.List{actions.ChooseRelease.Described("Stay on {} or newer.", release)}
}

// FeatureNames returns the valid values of Request.UsedFeatures, other than NoFeature, in ascending
// order.
func FeatureNames() (names []string) {
	names = []string{compat.RuleBookLimit().ID, rulesTrimmed, NoDelayedCalls}
	for _, g := range rollbackHazards {
		names = append(names, g.id)
	}
	for _, option := range compat.Options() {
		if option.Name != compactSchemaOption {
			names = append(names, compat.OptionLimit(option.Name, cluster.NewestKnownRelease()).ID)
		}
	}
	return lists.SortedUnion(names)
}
