// Interactive parts of the HTML report: the failure simulation on the cluster map, the filter for
// findings, and the copy buttons. The page is complete without this script.
"use strict";
(() => {
  const MAX_LISTED = 12; // longer lists are truncated or replaced by a count

  const queryAll = (selector, root = document) => [...root.querySelectorAll(selector)];
  const count = (n, noun) => `${n} ${noun}${n === 1 ? "" : "s"}`;

  // joinAnd returns a list such as "N1, N2 and N3".
  function joinAnd(words) {
    if (words.length > MAX_LISTED) return `${words.slice(0, MAX_LISTED).join(", ")} and ${words.length - MAX_LISTED} more`;
    return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`;
  }

  // formatPartitions returns "partition 3", "partitions 0 and 1" or, above limit, "20 partitions".
  function formatPartitions(ids, limit = MAX_LISTED) {
    if (ids.length > limit) return count(ids.length, "partition");
    return (ids.length === 1 ? "partition " : "partitions ") + joinAnd(ids);
  }

  const partitionsBecome = (ids, state) => `${formatPartitions(ids)} ${ids.length === 1 ? "becomes" : "become"} ${state}`;

  // initMap lets the reader select nodes or a failure domain on a cluster map, and shows the impact
  // of their failure or restart. All impacts and warnings are looked up in the forecasts of the
  // report's layout. The script decides nothing.
  function initMap(map) {
    const { layout, warnings, warningsWithSteps, notSimulated, hasDownNodes, isDamaged, absences, stoppedBy } = JSON.parse(map.querySelector("script").textContent);
    const nodeIDs = layout.nodes.map(n => n.node);
    const partitions = new Map(layout.partitions.map(p => [String(p.partition), p]));
    const keyOf = nodes => [...nodes].sort((a, b) => nodeIDs.indexOf(a) - nodeIDs.indexOf(b)).join(" ");
    const failures = new Map((layout.failures ?? []).map(f => [f.domain || keyOf(f.nodes), f]));
    const restarts = new Map((layout.restarts ?? []).map(f => [keyOf(f.nodes), f]));
    const alreadyUnavailable = layout.partitions.filter(p => p.state === "unavailable").length;
    const maxListedInRow = map.matches(".wide") ? 3 : 6;

    const summary = map.querySelector(".summary span");
    const detail = map.querySelector(".detail");
    const impactHeading = map.querySelector(".impact-heading");
    const nodeElements = queryAll("[data-node]", map);
    const columnElements = queryAll("[data-column]", map); // data-column is a partition id or "metadata"

    // the text and classes of each element that a selection changes, as they were captured
    const initial = new Map([summary, detail, impactHeading, ...columnElements, ...queryAll("[data-node] :is(.impact, em)", map)]
      .map(e => [e, { text: e.textContent, className: e.className }]));

    // The selection is up to two nodes, or one failure domain such as "zone:eu.a".
    let selectedNodes = [];
    let selectedDomain = "";

    // failureImpact returns what becomes unavailable if the nodes or the domain fail. The forecast
    // for a pair of nodes lists only what neither node causes alone, so the forecasts are merged.
    function failureImpact(nodes, domain) {
      const forecasts = [domain, ...nodes, nodes.length > 1 ? keyOf(nodes) : ""].map(key => failures.get(key)).filter(Boolean);
      return {
        metadata: forecasts.some(f => f.metadata),
        logs: forecasts.some(f => f.logs),
        unknown: forecasts.some(f => f.uncertain) || (layout.incomplete && nodes.length > 1),
        paused: forecasts.flatMap(f => f.paused ?? []),
        partitions: [...new Set(forecasts.flatMap(f => f.partitions ?? []))].sort((a, b) => a - b),
      };
    }

    function describeRestart(impact) {
      const effect = impact.partitions.length ? partitionsBecome(impact.partitions, "available") : "no further partition becomes available";
      return `If ${selectedNodes[0]} restarts with its data, ${effect}.` + (impact.metadata ? " The metadata store regains its quorum." : "");
    }

    // selectionWarnings returns the warnings against stopping the selected nodes, as elements. A
    // pair without a forecast of its own has the warnings of its two nodes, and one more if it may
    // not have been simulated. A warning against stopping single nodes excepts the steps that do so.
    function selectionWarnings() {
      const own = failures.get(selectedDomain || keyOf(selectedNodes));
      const forecasts = own ? [own] : selectedNodes.map(id => failures.get(id));
      const toElement = ({ text, colour }, nodes, steps) =>
        Object.assign(document.createElement("b"), { className: colour, textContent: text.replace("{steps}", steps).replace("{nodes}", () => nodes) + " " });
      const ofPair = notSimulated && !own && selectedNodes.length > 1 ? [toElement(notSimulated, joinAnd(selectedNodes) + " together")] : [];
      return [...new Set(forecasts.map(f => f.stop))].filter(stop => warnings[stop]).flatMap(stop => {
        const ids = forecasts.filter(f => f.stop === stop).flatMap(f => f.nodes);
        if (selectedDomain) return toElement(warnings[stop], selectedDomain.replace(":", " "));
        if (selectedNodes.every(id => failures.get(id).stop !== stop)) return toElement(warnings[stop], joinAnd(ids) + " together");
        return [...new Set(ids.map(id => stoppedBy[id]))].map(steps =>
          toElement((steps ? warningsWithSteps : warnings)[stop], joinAnd(ids.filter(id => stoppedBy[id] === steps)), steps));
      }).concat(ofPair);
    }

    // describeFailure promises that partitions stay available only if there is no warning.
    function describeFailure(impact, hasWarning) {
      let effect = "all partitions stay available";
      if (impact.partitions.length && impact.partitions.length + alreadyUnavailable === partitions.size) {
        effect = "all partitions are unavailable";
      } else if (impact.partitions.length) {
        effect = partitionsBecome(impact.partitions, "unavailable") + (impact.unknown ? ", and perhaps more" : "");
      } else if (impact.logs) {
        effect = "some logs cannot be written";
      } else if (impact.unknown) {
        effect = "the capture does not show which partitions stay available";
      } else if (hasWarning || impact.paused.length) {
        effect = `the simulation shows no ${alreadyUnavailable ? "further" : "lasting"} outage of a partition`;
      }
      const paused = impact.paused.filter(id => !impact.partitions.includes(id));
      if (paused.length) effect += `. No replica of ${formatPartitions(paused)} is left until a new one is ready`;
      const subject = selectedDomain ? selectedDomain.replace(":", " ") : joinAnd(selectedNodes);
      const verb = (hasDownNodes ? "also " : "") + (selectedNodes.length > 1 ? "fail" : "fails");
      return `If ${subject} ${verb}, ${effect}.` + (impact.metadata ? " The metadata store loses its quorum, so metadata cannot change." : "");
    }

    // renderSecondFailure shows in cell what else becomes unavailable if the node id fails in
    // addition to the selected node, whose impact is first.
    function renderSecondFailure(cell, id, first) {
      const both = failureImpact([selectedNodes[0], id], "");
      const added = both.partitions.filter(p => !first.partitions.includes(p));
      const losesMetadata = both.metadata && !first.metadata;
      const losesLogs = both.logs && !both.partitions.length;
      if (added.length || losesMetadata || losesLogs) cell.classList.add("red");
      else if (cell.matches(".red")) return; // the node stays critical, although the selected one does the same harm
      const mayLoseMore = both.unknown && both.partitions.length + alreadyUnavailable < partitions.size;
      const isChip = !!cell.closest(".chip");
      if (added.length && isChip) {
        cell.textContent = added.length + (mayLoseMore ? "+" : "");
      } else if (added.length) {
        cell.textContent = formatPartitions(added, maxListedInRow) + (losesMetadata ? "; metadata" : "") + (mayLoseMore ? ", perhaps more" : "");
      } else {
        cell.textContent = losesMetadata ? "metadata" : losesLogs ? "logs" : both.unknown ? "unknown" : both.paused.length ? "a pause" : isChip ? "0" : "nothing else";
      }
    }

    // renderNode updates the row or chip of one node. firstFailure is the impact of the selected
    // node if a second node can still be selected, and otherwise null.
    function renderNode(element, affectedNodes, firstFailure) {
      const id = element.dataset.node, isSelected = affectedNodes.includes(id), isDown = restarts.has(id);
      const state = element.querySelector("em"), cell = element.querySelector(".impact");
      element.classList.toggle("selected", isSelected);
      (element.querySelector("button") ?? element).setAttribute("aria-pressed", isSelected);
      if (failures.has(id) || isDown) element.classList.toggle("down", isDown !== isSelected);
      if (state) state.textContent = [initial.get(state).text, isSelected && (isDown ? "restarts" : "fails")].filter(Boolean).join(", ");

      cell.textContent = initial.get(cell).text;
      cell.className = initial.get(cell).className;
      if (!affectedNodes.length) return;
      if (firstFailure && !isSelected && failures.has(id)) {
        renderSecondFailure(cell, id, firstFailure);
      } else if (!cell.matches(".red") && (failures.has(id) || isDown)) {
        cell.textContent = ""; // a harmless forecast need not hold beside the selection
      }
    }

    // renderColumn updates one cell or tile of a partition or of the metadata store. A failure only
    // adds marks, or replaces them with "unavailable".
    function renderColumn(element, affectedNodes, impact, isRestart) {
      element.className = initial.get(element).className;
      if (!affectedNodes.length) return;
      const partition = partitions.get(element.dataset.column);
      const isAffected = partition ? impact.partitions.includes(partition.partition) : impact.metadata;
      if (isAffected) {
        element.classList.remove("no-redundancy", "unknown");
        element.classList.toggle("unavailable", !isRestart);
      } else if (impact.unknown && !element.matches(".unavailable")) {
        element.classList.add("unknown");
      }
      const hosts = partition ? [partition.leader, ...(partition.replicas ?? []), ...(partition.nodeset ?? [])] : [];
      element.classList.toggle("hosted", affectedNodes.some(id => hosts.includes(id)));
    }

    function render() {
      const restart = selectedNodes.length === 1 && restarts.get(selectedNodes[0]);
      const impact = restart ? { partitions: [], ...restart } : failureImpact(selectedNodes, selectedDomain);
      const affectedNodes = selectedDomain ? failures.get(selectedDomain).nodes : selectedNodes;
      const firstFailure = selectedNodes.length === 1 && !restart ? impact : null;
      const isSimulating = affectedNodes.length > 0;

      map.classList.toggle("simulating", isSimulating);
      map.querySelector(".clear").hidden = !isSimulating;
      const warned = restart ? [] : selectionWarnings();
      summary.replaceChildren(...warned,
        !isSimulating ? initial.get(summary).text : restart ? describeRestart(impact) : describeFailure(impact, warned.length > 0));
      impactHeading.textContent = firstFailure ? impactHeading.dataset.second : initial.get(impactHeading).text;
      for (const element of nodeElements) renderNode(element, affectedNodes, firstFailure);
      for (const element of columnElements) renderColumn(element, affectedNodes, impact, !!restart);
    }

    function select(nodes, domain = "") {
      selectedNodes = nodes;
      selectedDomain = domain;
      render();
      saveSelectionInURL();
    }

    // toggled returns nodes with id added or removed. A node that is down can only be selected
    // alone. A third node replaces the second.
    function toggled(nodes, id) {
      if (nodes.includes(id)) return nodes.filter(other => other !== id);
      if (restarts.has(id)) return [id];
      if (!nodeIDs.includes(id) || !failures.has(id)) return nodes;
      return restarts.has(nodes[0]) ? [id] : [...nodes.slice(0, 1), id];
    }

    function describePartition(p) {
      const followers = (p.replicas ?? []).filter(id => id !== p.leader);
      return `Partition ${p.partition}: leader ${p.leader ?? "unknown"}` +
        (followers.length ? `, ${followers.length === 1 ? "follower" : "followers"} ${joinAnd(followers)}.` : ".") +
        (p.nodeset ? ` Log ${p.log}: nodeset [${p.nodeset.join(", ")}], replication ${p.replication}.` : "");
    }

    function describeNode(node) {
      const led = layout.partitions.filter(p => p.leader === node.node).map(p => p.partition);
      const nodesets = layout.partitions.filter(p => p.nodeset?.includes(node.node)).length;
      const isKnown = field => !isDamaged && layout.partitions.length > 0 && layout.partitions.every(p => p[field]);
      const label = node.node + (node.name ? ` (${node.name})` : "");
      if (node.class !== "registered") return [label, absences[node.node] ?? node.class, led.length && `leads ${formatPartitions(led)}`].filter(Boolean).join(" · ");
      return [
        label, absences[node.node], node.release && `Restate ${node.release}`, node.address, node.roles?.join(", "),
        led.length ? `leads ${formatPartitions(led)}` : isKnown("leader") && "leads no partition",
        !absences[node.node] && (isKnown("nodeset") ? `in ${count(nodesets, "open nodeset")}` : nodesets && `in at least ${count(nodesets, "open nodeset")}`),
      ].filter(Boolean).join(" · ");
    }

    // showDetail describes and highlights the partition or node with the given id. Any other id
    // clears the description.
    function showDetail(id) {
      const partition = partitions.get(id), node = layout.nodes.find(n => n.node === id);
      for (const element of columnElements) element.classList.toggle("highlighted", !!partition && element.dataset.column === id);
      for (const chip of queryAll(".chip", map)) {
        const isLeader = partition?.leader === chip.dataset.node, isReplica = !!partition?.replicas?.includes(chip.dataset.node);
        chip.classList.toggle("leader", isLeader);
        chip.classList.toggle("follower", isReplica && !isLeader);
        chip.classList.toggle("nodeset", !isLeader && !isReplica && !!partition?.nodeset?.includes(chip.dataset.node));
      }
      detail.textContent = partition ? describePartition(partition) : node ? describeNode(node) : initial.get(detail).text;
    }

    // The URL fragment holds the selection, so that a simulation can be shared as a link. On a page
    // with several captures, it begins with the id of the capture: "#capture-3/without=N1".
    const scope = document.querySelector("nav") ? `#${map.closest("article").id}/` : "#";

    function saveSelectionInURL() {
      const selection = selectedDomain || (selectedNodes.length ? "without=" + selectedNodes.join(",") : "");
      history.replaceState(null, "", selection ? scope + encodeURI(selection) : location.pathname + location.search);
    }

    // loadSelectionFromURL ignores a fragment that is no selection on this map.
    function loadSelectionFromURL() {
      const selection = location.hash.startsWith(scope) ? location.hash.slice(scope.length) : "";
      const [, ids] = /^without=(.+)/.exec(selection) ?? [];
      selectedDomain = (layout.failures ?? []).find(f => f.domain && encodeURI(f.domain) === selection)?.domain ?? "";
      selectedNodes = [...new Set(ids?.split(/,|%2C/i))].reduce(toggled, []);
      render();
      if (scope !== "#" && (selectedDomain || selectedNodes.length)) map.scrollIntoView();
    }

    map.addEventListener("click", event => {
      const node = event.target.closest("[data-node]")?.dataset.node, domain = event.target.closest("[data-domain]")?.dataset.domain;
      if (event.target.matches(".clear")) select([]);
      else if (node) select(toggled(selectedNodes, node));
      else if (failures.has(domain)) select([], domain === selectedDomain ? "" : domain);
    });
    map.addEventListener("keydown", event => {
      if (event.key === "Escape") select([]);
      const step = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[event.key];
      const buttons = queryAll("[data-node] button, .chip", map), index = buttons.indexOf(event.target);
      if (step && index >= 0 && buttons[index + step]) {
        buttons[index + step].focus();
        event.preventDefault();
      }
    });
    for (const type of ["mouseover", "focusin"]) {
      map.addEventListener(type, ({ target }) => {
        if (!target.matches("input")) showDetail(target.closest("[data-column]")?.dataset.column ?? target.closest("[data-node]")?.dataset.node);
      });
    }
    map.querySelector("input")?.addEventListener("input", event => showDetail(String(event.target.valueAsNumber)));
    addEventListener("hashchange", loadSelectionFromURL);
    if (location.hash.startsWith(scope)) loadSelectionFromURL();
  }

  // searchTerms returns a test for each term of a query. "log 2" and "partition 2" are one term
  // each, which also matches "logs 0-3". An id such as "n1" must be a whole word. The loglet "1_2"
  // also matches "1_0-3".
  function searchTerms(query) {
    const terms = query.toLowerCase().matchAll(/\b(log|partition)s? +(\d+)\b|(?:loglet +)?\b(\d+)_(\d+)\b|\b(n\d+)\b|\S+/g);
    const hasNumber = (ranges, number) => [...ranges].some(([, first, last]) => +first <= +number && +number <= +(last ?? first));
    return [...terms].map(([word, noun, number, log, index, node]) => {
      if (node) return text => new RegExp(`\\b${node}\\b`).test(text);
      if (log) return text => hasNumber(text.matchAll(new RegExp(`\\b${log}_(\\d+)(?:-(\\d+))?\\b`, "g")), index);
      if (!noun) return text => text.includes(word);
      const lists = new RegExp(`\\b${noun}s?[\\s/]((?:\\d+(?:-\\d+)?\\b(?:, | and )?)+)`, "g");
      return text => [...text.matchAll(lists)].some(([, list]) => hasNumber(list.matchAll(/(\d+)(?:-(\d+))?/g), number));
    });
  }

  // initFilter hides the findings that lack one of the typed terms or have a severity that is not
  // selected. A short list of findings has no filter.
  function initFilter(section) {
    const input = section.querySelector(".filter input");
    if (!input) return;

    function applyFilter() {
      const terms = searchTerms(input.value);
      const severities = queryAll(".filter [aria-pressed=true]", section).map(button => button.dataset.severity);
      for (const problem of queryAll(".problem", section.parentNode)) {
        const title = problem.querySelector(".title").textContent;
        for (const finding of queryAll("[data-keywords]", problem)) {
          // skip the source excerpt, which includes text about other entities
          const parts = [...finding.childNodes].filter(child => child.nodeName !== "PRE").map(child => child.textContent);
          const text = [title, ...parts, finding.dataset.keywords].join(" ").toLowerCase();
          finding.hidden = !terms.every(matches => matches(text));
        }
        const hasSeverity = !severities.length || severities.includes(problem.dataset.severity);
        problem.hidden = !hasSeverity || !problem.querySelector("[data-keywords]:not([hidden])");
      }
      const hasMatch = root => !!root.querySelector(".problem:not([hidden])");
      Object.assign(section.querySelector(".no-match"), {
        hidden: hasMatch(section),
        textContent: hasMatch(section.parentNode) ? 'All matching findings are under "Can wait".' : "No finding matches the filter.",
      });
    }

    input.addEventListener("input", applyFilter);
    for (const button of queryAll(".filter button", section)) {
      button.addEventListener("click", () => {
        button.setAttribute("aria-pressed", button.getAttribute("aria-pressed") !== "true");
        applyFilter();
      });
    }
  }

  // initCopyButton copies the command beside the button or, in a header, the plain-text summary.
  function initCopyButton(button) {
    const source = button.closest(".command") ? button.previousElementSibling : button.closest("header").querySelector(".plain-text");
    const label = button.textContent;
    button.addEventListener("click", async () => {
      try {
        await navigator.clipboard.writeText(source.textContent);
        button.textContent = "Copied";
      } catch { // the browser denies access to the clipboard
        source.hidden = false; // hidden text cannot be selected
        getSelection().selectAllChildren(source);
        button.textContent = "Press Ctrl+C";
      }
      setTimeout(() => { button.textContent = label; }, 1500);
    });
  }

  // formatCodeSpans turns the `quoted commands` in the text nodes of element into code elements.
  function formatCodeSpans(element) {
    for (const text of [...element.childNodes].filter(child => child.nodeType === Node.TEXT_NODE)) {
      text.replaceWith(...text.data.split(/`([^`]+)`/).map((part, i) =>
        i % 2 ? Object.assign(document.createElement("code"), { textContent: part }) : part));
    }
  }

  // keepWordsWhole keeps the browser from breaking a line of code at the hyphens of a flag.
  function keepWordsWhole(code) {
    if (code.childElementCount) return;
    code.replaceChildren(...code.textContent.split(/(\s+)/).map(word =>
      word.includes("-") ? Object.assign(document.createElement("span"), { className: "unbroken", textContent: word }) : word));
  }

  function showAge(time) {
    const days = Math.floor((Date.now() - Date.parse(time.dateTime)) / (24 * 60 * 60 * 1000));
    if (days > 0) time.textContent = ` (${count(days, "day")} ago)`;
  }

  // openTarget expands the finding that a link leads into, which older browsers do not do.
  function openTarget(link) {
    link.addEventListener("click", () => document.querySelector(link.hash).closest("details")?.setAttribute("open", ""));
  }

  document.documentElement.classList.add("js");
  queryAll(".first a").forEach(openTarget);
  queryAll(".map").forEach(initMap);
  queryAll(".findings").forEach(initFilter);
  queryAll(".copy").forEach(initCopyButton);
  queryAll("h1, .lead, .title > *, .state b, .steps li, .steps p, .blocks > p, .blocks > p > .red, .problem-body > p, .problem-body li").forEach(formatCodeSpans);
  queryAll("code").forEach(keepWordsWhole);
  queryAll(".age").forEach(showAge);
  addEventListener("beforeprint", () => queryAll("details:not(.rule, .full)").forEach(details => { details.open = true; }));
})();
