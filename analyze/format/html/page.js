"use strict";
(() => {
  const all = (query, from = document) => [...from.querySelectorAll(query)];
  const list = (words, most = 12) => words.length > most ? words.slice(0, most).join(", ") + " and " + (words.length - most) + " more"
    : words.length < 2 ? words.join("") : words.slice(0, -1).join(", ") + " and " + words[words.length - 1];
  const partitions = (ids, verb) => ids.length > 12 ? ids.length + " partitions " + verb
    : (ids.length === 1 ? "partition " : "partitions ") + list(ids) + " " + verb + (ids.length === 1 ? "s" : "");
  document.documentElement.classList.add("js");

  // What stops is looked up in the report, never computed here.
  function explore(map) {
    const layout = JSON.parse(map.querySelector("script").textContent);
    const ids = layout.nodes.map(n => n.node), units = new Map(layout.partitions.map(p => [String(p.partition), p]));
    const key = nodes => [...nodes].sort((a, b) => ids.indexOf(a) - ids.indexOf(b)).join(" ");
    const failures = new Map((layout.failures || []).map(f => [f.domain || key(f.nodes), f]));
    const returns = new Map((layout.restarts || []).map(f => [key(f.nodes), f]));
    const say = map.querySelector(".say span"), detail = map.querySelector(".detail"), idle = [say.textContent, detail.textContent];
    const question = map.querySelector(".question"), asked = question.textContent;
    const stopped = layout.partitions.filter(p => p.state === "unavailable").length;
    const thens = new Map(all("[data-node]", map).map(e => [e, e.querySelector(".then").textContent]));
    const most = map.matches(".wide") ? 3 : 6;
    let picked = [], domain = "";

    function loss(nodes, where) {
      const found = [where, ...nodes, nodes.length > 1 ? key(nodes) : ""].map(k => failures.get(k)).filter(Boolean);
      return {
        metadata: found.some(f => f.metadata), undecided: found.some(f => f.unknown),
        partitions: [...new Set(found.flatMap(f => f.partitions || []))].sort((a, b) => a - b),
      };
    }

    function sentence(name, now, back) {
      if (back) {
        return "If " + name + " starts with its data, " + (back.partitions ? partitions(back.partitions, "work") + " again" : "no more partitions work") + "." +
          (back.metadata ? " The metadata store has a majority again." : "");
      }
      const everything = now.partitions.length && now.partitions.length + stopped === units.size;
      return "If " + name + (picked.length > 1 ? " fail" : " fails") + (returns.size ? " too, " : ", ") + (everything ? "no partition works any more" :
        now.partitions.length ? partitions(now.partitions, "stop") : now.undecided ? "the capture does not show which partitions go on" :
          stopped ? "no other partition stops" : "no partition stops") + "." + (now.metadata ? " The metadata store loses its majority: nothing can be changed." : "");
    }

    function draw() {
      const back = picked.length === 1 && returns.get(picked[0]), now = back ? null : loss(picked, domain), asking = picked.length || domain;
      const gone = domain ? failures.get(domain).nodes : picked;
      say.textContent = asking ? sentence(domain ? domain.replace(":", " ") : list(picked), now, back) : idle[0];
      map.querySelector(".clear").hidden = !asking;
      map.classList.toggle("asking", !!asking);
      for (const [e, then] of thens) {
        const id = e.dataset.node, pick = gone.includes(id), dead = returns.has(id), label = e.querySelector("em"), text = e.querySelector(".then");
        e.classList.toggle("pick", pick);
        (e.querySelector("button") || e).setAttribute("aria-pressed", pick);
        if (failures.has(id) || dead) e.classList.toggle("off", dead ? !pick : pick);
        if (label && (pick || label.dataset.was !== undefined)) {
          label.dataset.was ??= label.textContent;
          label.textContent = !pick ? label.dataset.was : dead ? "starts" : "fails";
        }
        let next = then, red = null;
        if (asking) {
          next = dead && !pick && !label ? then : "";
          if (!back && !domain && picked.length === 1 && !pick && failures.has(id)) {
            const more = loss([picked[0], id], ""), stop = more.partitions.filter(p => !now.partitions.includes(p));
            const metadata = more.metadata && !now.metadata, some = stop.length === 1 ? ["partition " + stop[0]] : stop.length > most ? [stop.length + " partitions"] : stop;
            red = stop.length > 0 || metadata;
            next = !e.matches("tr") ? String(stop.length) : some.length ? list(metadata ? [...some, "metadata"] : some) : metadata ? "the metadata store" : "nothing more";
          }
        }
        text.textContent = next;
        text.dataset.red ??= text.classList.contains("red");
        text.classList.toggle("red", red === null ? !asking && text.dataset.red === "true" : red);
      }
      question.textContent = !asking ? asked : picked.length === 1 && !back ? "Stops if it fails too" : "";
      for (const e of all("[data-u]", map)) {
        const unit = units.get(e.dataset.u), id = unit && unit.partition;
        e.dataset.was ??= e.className;
        e.className = e.dataset.was;
        if (!asking) continue;
        const stops = back ? unit ? (back.partitions || []).includes(id) : back.metadata : unit ? now.partitions.includes(id) : now.metadata;
        if (back && stops) e.classList.remove("no");
        if (!back) {
          e.classList.remove("lo");
          if (stops) e.classList.add("no");
        }
        if (unit && gone.some(n => [unit.leader, ...(unit.replicas || []), ...(unit.nodeset || [])].includes(n))) e.classList.add("on");
      }
      const hash = domain || (picked.length ? "without=" + picked.join(",") : "");
      if (decodeURIComponent(location.hash.slice(1)) !== hash && (hash || /^#(without|zone|region)/.test(location.hash))) {
        history.replaceState(null, "", hash ? "#" + encodeURI(hash) : location.pathname);
      }
    }

    function pick(id) {
      domain = "";
      if (picked.includes(id)) picked = picked.filter(n => n !== id);
      else if (returns.has(id) || returns.has(picked[0])) picked = [id];
      else if (failures.has(id)) picked = [...picked.slice(0, 1), id]; // the first one stays
      draw();
    }

    function show(id) {
      const p = units.get(id), node = layout.nodes.find(n => n.node === id);
      for (const e of all("[data-u]", map)) e.classList.toggle("at", !!p && e.dataset.u === id);
      for (const e of all(".chip", map)) {
        const has = nodes => !!p && (nodes || []).includes(e.dataset.node), leads = has([p && p.leader]), runs = !leads && has(p && p.replicas);
        e.classList.toggle("leads", leads);
        e.classList.toggle("runs", runs);
        e.classList.toggle("copies", !leads && !runs && has(p && p.nodeset));
      }
      detail.textContent = idle[1];
      if (p) {
        const follow = (p.replicas || []).filter(n => n !== p.leader);
        detail.textContent = "Partition " + id + " is led by " + (p.leader || "no known node") + (follow.length ? " and followed by " + list(follow) : "") + "." +
          (p.nodeset ? " Log " + p.log + " is on " + list(p.nodeset) + ", with the replication " + p.replication + "." : "");
      } else if (node) {
        const leads = layout.partitions.filter(p => p.leader === id).map(p => p.partition);
        const copies = layout.partitions.filter(p => (p.nodeset || []).includes(id)).length;
        detail.textContent = [id + (node.name ? " (" + node.name + ")" : ""), node.release && "Restate " + node.release, node.address, (node.roles || []).join(", "),
          leads.length ? "leads " + list(leads) : "leads nothing", "holds " + copies + (copies === 1 ? " log" : " logs")].filter(Boolean).join(" · ");
      }
    }

    map.addEventListener("click", e => {
      const node = e.target.closest("[data-node]"), group = e.target.closest("[data-domain]");
      if (e.target.matches(".clear")) picked = [], domain = "", draw();
      else if (node) pick(node.dataset.node);
      else if (group && failures.has(group.dataset.domain)) domain = domain === group.dataset.domain ? "" : group.dataset.domain, picked = [], draw();
    });
    map.addEventListener("keydown", e => {
      const step = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[e.key], buttons = all("[data-node] button,.chip", map);
      if (e.key === "Escape") picked = [], domain = "", draw();
      const next = step && buttons[buttons.indexOf(e.target) + step];
      if (next && buttons.includes(e.target)) next.focus(), e.preventDefault();
    });
    for (const event of ["mouseover", "focusin"]) {
      map.addEventListener(event, e => {
        const unit = e.target.closest("[data-u]"), node = e.target.closest("[data-node]");
        if (!e.target.matches("input")) show(unit ? unit.dataset.u : node ? node.dataset.node : "");
      });
    }
    for (const find of all("input", map)) find.addEventListener("input", () => show(String(find.valueAsNumber)));

    function address() {
      const [, what, value] = /^#(without=|zone:|region:)(.+)/.exec(decodeURIComponent(location.hash)) || [];
      picked = what === "without=" ? value.split(",").filter(id => failures.has(id) || returns.has(id)).slice(0, 2) : [];
      domain = what && !picked.length && failures.has(what + value) ? what + value : "";
      draw();
    }
    if (map === document.querySelector(".map")) {
      addEventListener("hashchange", address);
      address();
    }
  }
  all(".map").forEach(explore);

  for (const section of all(".problems")) {
    const input = section.querySelector(".filter input");
    const filter = () => {
      const words = input.value.toLowerCase().split(/\s+/).filter(Boolean), chosen = all(".filter [aria-pressed=true]", section).map(b => b.dataset.severity);
      for (const problem of all(".problem", section)) {
        const title = problem.querySelector("summary").textContent;
        for (const finding of all("[data-words]", problem)) {
          const said = [...finding.childNodes].filter(n => n.nodeName !== "PRE").map(n => n.textContent); // an excerpt has words of its neighbours
          const text = [title, ...said, finding.dataset.words].join(" ").toLowerCase();
          finding.hidden = !words.every(w => text.includes(w));
        }
        problem.hidden = chosen.length && !chosen.includes(problem.dataset.severity) || !problem.querySelector("[data-words]:not([hidden])");
      }
      section.querySelector(".none").hidden = !!section.querySelector(".problem:not([hidden])");
    };
    if (!input) continue;
    input.addEventListener("input", filter);
    for (const button of all(".filter button", section)) {
      button.addEventListener("click", () => {
        button.setAttribute("aria-pressed", button.getAttribute("aria-pressed") !== "true");
        filter();
      });
    }
  }

  for (const button of all(".copy")) {
    button.addEventListener("click", async () => {
      const source = button.closest(".cmd") ? button.previousElementSibling : button.closest("header").querySelector(".text"), was = button.textContent;
      try {
        await navigator.clipboard.writeText(source.textContent);
        button.textContent = "Copied";
      } catch {
        getSelection().selectAllChildren(source); // the browser does not let pages copy
        button.textContent = "Press Ctrl+C";
      }
      setTimeout(() => { button.textContent = was; }, 1500);
    });
  }
  for (const moment of all(".ago")) {
    const days = Math.floor((Date.now() - Date.parse(moment.dateTime)) / 86400000);
    if (days > 0) moment.textContent = days === 1 ? " (1 day ago)" : " (" + days + " days ago)";
  }
  addEventListener("beforeprint", () => all("details:not(.rule)").forEach(e => { e.open = true; }));
})();
