// The model derives what is drawn from a trace's events. Times are in nanoseconds. A step is an
// event with its index i, and a span lasts from one step to another, or to Infinity.
const seconds = (at) => `${(at / 1e9).toFixed(3)}s`;
const laneName = (lane) => lane || "test";
const isFault = (e) => e.kind === "fault" || e.kind === "kill";
const words = (text) => text.split(/[^\p{L}\p{N}_/-]+/u).join(" ");
const mentions = (text, name) => ` ${words(text)} `.includes(` ${words(name)} `);
const byName = new Intl.Collator("en", { numeric: true }).compare;

// describe returns a step as a sentence that stands alone.
function describe(e) {
  if (e.kind === "message") return `${laneName(e.lane)}${e.to ? ` → ${e.to}` : ""}: ${label(e)}`;
  return e.lane ? `${e.lane}: ${e.text}` : e.text;
}

// label returns a step's text, marked if it is a lost message.
const label = (e) => (e.lost && !/\blost\b/.test(e.text) ? `${e.text} (lost)` : e.text);

// stepsOf returns the events of trace, with a step for each lease that expires and for the failure.
function stepsOf(trace) {
  const steps = [], leases = new Map(), expired = new Set();
  const add = (e) => steps.push({ lane: "", text: "", until: 0, took: 0, ...e, i: steps.length });
  const end = trace.failure ? [{ kind: "failure", at: trace.failure.at, text: trace.failure.happened }] : [];
  for (let e of [...(trace.events ?? []), ...end]) {
    for (const [key, expiry] of [...leases].filter(([, { at }]) => at <= e.at).sort((a, b) => a[1].at - b[1].at)) {
      add(expiry);
      leases.delete(key);
      expired.add(key);
    }
    if (e.kind === "kill" && leases.has(e.lane)) { // A restarted process gets a lease of its own.
      leases.set(e, { ...leases.get(e.lane), killed: true, text: "the killed process's lease expires" });
      leases.delete(e.lane);
    }
    if (e.kind === "lease") {
      if (!leases.has(e.lane) && !(e.until > e.at)) continue;
      const routine = !expired.delete(e.lane), until = Math.max(e.until ?? 0, e.at);
      e = { ...e, until, routine, text: `${routine ? "" : "new "}lease until ${seconds(until)}` };
      leases.set(e.lane, { kind: "expiry", lane: e.lane, at: e.until, text: "lease expires" });
    }
    add(e);
  }
  if (!steps.length) add({ at: 0, text: "No events were recorded." });
  return steps;
}

// spansOf returns the activations, leases, outages, partitions and delays of a run. Only the last two have a peer.
function spansOf(steps) {
  const spans = [], open = new Map(), lapsed = new Set();
  const begin = (type, e, more) => {
    const span = { type, lane: e.lane, from: e.i, to: Infinity, text: e.text, ...more };
    spans.push(span);
    open.get(e.lane).add(span);
  };
  for (const e of steps) {
    if (!open.has(e.lane)) open.set(e.lane, new Set());
    const all = (type) => [...open.get(e.lane)].filter((s) => s.type === type && s.killed === e.killed);
    const end = (list) => list.forEach((s) => { s.to = e.i; open.get(e.lane).delete(s); });
    // An activation is split wherever the way it is drawn changes.
    const change = (more) => all("activation").forEach((s) => {
      end([s]);
      begin("activation", e, { identity: s.identity, text: s.text, first: s.first ?? s, ...more });
    });
    switch (e.kind) {
      case "start":
        if (!e.identity) end(all("activation"));
        begin("activation", e, { identity: e.identity, text: e.identity ?? "running", unleased: lapsed.has(e.lane) });
        break;
      case "stop":
        end(e.identity ? all("activation").filter((s) => s.identity === e.identity).slice(0, 1) : all("activation"));
        break;
      case "lease":
        if (!all("lease").length) begin("lease", e);
        if (lapsed.delete(e.lane)) change({});
        break;
      case "expiry":
        end(all("lease"));
        if (e.killed) end(all("activation"));
        else lapsed.add(e.lane);
        change({ unleased: true });
        break;
      case "kill": // No other member can tell a crash from a pause, so activations count until the lease expires.
        if (all("lease").length) change({ killed: true });
        else end(all("activation"));
        for (const s of all("lease")) s.killed = true;
      // falls through
      case "fault":
        begin("outage", e);
        break;
      case "partition":
      case "delay":
        spans.push({ type: e.kind, lane: e.lane, peer: e.to, text: e.text, until: e.until, from: e.i, to: steps.find((s) => s.i > e.i && s.at >= e.until)?.i ?? Infinity });
        break;
      case "recover":
        end(all("outage"));
    }
  }
  return spans;
}

// overlapsOf returns a span for each activation that is valid at the same time as another one of its identity.
function overlapsOf(spans) {
  const overlaps = [], live = new Map();
  for (const s of spans.filter((s) => s.type === "activation" && s.identity && !s.unleased)) {
    const others = (live.get(s.identity) ?? []).filter((o) => o.to > s.from);
    for (const other of others.slice(-3)) {
      overlaps.push(...[other, s].map((of) => ({ ...of, type: "overlap", of, from: s.from, to: Math.min(other.to, s.to) })));
    }
    live.set(s.identity, [...others, s]);
  }
  return overlaps;
}

// newRun returns the model of a trace. The test's own lane is omitted unless it has a bar or an arrow.
function newRun(trace) {
  const steps = stepsOf(trace), spans = spansOf(steps);
  const lanes = new Set(steps.flatMap((e) => (e.to ? [e.lane, e.to] : e.lane ? [e.lane] : [])));
  const external = new Set(trace.external);
  const rank = (lane) => (external.has(lane) ? 3 : /^(client|caller|$)/.test(lane) ? 0 : /^(store|database|registry|lease service)$/.test(lane) ? 2 : 1);
  const place = (lane) => trace.lanes?.indexOf(lane) ?? 0;
  const run = {
    trace, steps, external, spans: [...spans, ...overlapsOf(spans)], timed: steps.at(-1)?.at > 0,
    lanes: [...lanes].sort((a, b) => place(a) - place(b) || rank(a) - rank(b) || byName(a, b)),
    identities: [...new Set(steps.map((e) => e.identity).filter(Boolean))].sort(byName),
  };
  const culprits = run.identities.filter((identity) => mentions(trace.failure?.happened.slice(0, 1000) ?? "", identity));
  if (culprits.length === 1) run.culprit = culprits[0]; // the identity that the failure is about
  return Object.assign(run, accountOf(run));
}

// isNotable reports whether step e must not be folded away.
const isNotable = (run, e) => !!(e.number || e.step || e === run.differs || run.external.has(e.to) || run.external.has(e.lane));

// foldChecks replaces each series of steps in which the test only verifies its claim with one step.
function foldChecks(run, steps) {
  const folded = [];
  for (const e of steps) {
    const last = folded.at(-1), count = last?.count ?? 0;
    if (!e.checking || isNotable(run, e)) folded.push(e);
    else if (count) Object.assign(last, { count: count + 1, text: `The test checks the result (${count + 1} steps)` });
    else folded.push({ kind: "fold", lane: "", i: e.i, at: e.at, count: 1, text: "The test checks the result" });
  }
  return folded;
}

// viewOf returns the part of run that concerns identity, or all of it if identity is empty. Unless
// everything is set, it hides routine steps, and folds the test's checks and the long series of
// messages in a busy run.
function viewOf(run, identity, everything) {
  const relevant = (x) => !identity || !x.identity || x.identity === identity;
  const shown = run.steps.filter((e) => e === run.differs || (relevant(e) && (everything || !e.routine)));
  const steps = everything ? shown : foldChecks(run, shown), cause = steps.findIndex((e) => e.cause);
  const nearCause = new Set(cause < 0 ? [] : steps.slice(Math.max(0, cause - 10), cause + 20));
  const foldable = (e) => !everything && steps.length > 60 && e?.kind === "message" && !isNotable(run, e) && !nearCause.has(e);
  const rows = [];
  for (let n = 0, end; n < steps.length; n = end) {
    for (end = n + 1; foldable(steps[n]) && foldable(steps[end]);) end++;
    const kept = steps[end]?.kind === "failure" || steps[end + 1]?.kind === "failure" ? 6 : 0;
    const folded = steps.slice(n, Math.max(n, end - kept));
    if (folded.length > 2) {
      const lost = folded.filter((e) => e.lost).length, { i, at } = folded.at(-1);
      rows.push({ kind: "fold", lane: "", i, at, text: `${folded.length} messages${lost ? `, ${lost} lost` : ""}` });
      n += folded.length;
    }
    rows.push(...steps.slice(n, end));
  }
  // Activations that coincide on a lane get tracks side by side.
  const spans = run.spans.filter(relevant), tracks = new Map(run.lanes.map((lane) => [lane, []])), maxTracks = 6;
  for (const s of spans.filter((s) => s.type === "activation" && tracks.has(s.lane))) {
    const ends = tracks.get(s.lane), free = ends.findIndex((to) => to <= s.from);
    s.track = s.first?.track ?? (free >= 0 ? free : Math.min(ends.length, maxTracks - 1));
    ends[s.track] = Math.max(ends[s.track] ?? 0, s.to);
  }
  for (const s of spans.filter((s) => s.of)) s.track = s.of.track;
  return { run, steps, rows, spans, tracks: (lane) => tracks.get(lane)?.length || 1 };
}

// knownAt returns, for each lane, the facts that hold after step e as [class, text] pairs.
function knownAt(view, e) {
  const known = new Map(view.run.lanes.map((lane) => [lane, {}]));
  for (const past of view.run.steps.slice(0, e.i + 1)) {
    if (["lease", "view"].includes(past.kind) && past.lane) known.get(past.lane)[past.kind] = past;
    if (past.kind === "kill" && past.lane) Object.assign(known.get(past.lane), { view: undefined, killed: past.i });
  }
  for (const past of view.steps.filter((s) => s.i <= e.i && !s.routine && !s.lost && (!s.kind || s.kind === "message"))) {
    const facts = known.get(past.to ?? past.lane);
    if (facts && !(facts.killed > past.i)) facts.last = past;
  }
  const holding = Map.groupBy(view.spans.filter((s) => s.from <= e.i && e.i < s.to), (s) => s.lane);
  return [...known].map(([lane, { lease, view: sees, last }]) => {
    const spans = holding.get(lane) ?? [], twice = new Set(spans.map((s) => s.of));
    const facts = spans.filter((s) => s.type === "outage" || s.peer).map((s) => ["outage", s.text]);
    const active = spans.filter((s) => s.type === "activation");
    for (const s of active.slice(0, 8)) {
      facts.push([twice.has(s) ? "overlap" : s.unleased ? "activation unleased" : "activation", s.killed ? `${s.text} presumed active` : s.text]);
    }
    if (active.length > 8) facts.push(["", `and ${active.length - 8} more`]);
    if (lease) facts.push(lease.until > e.at ? ["lease", `lease until ${seconds(lease.until)}`] : ["expired", `lease expired at ${seconds(lease.until)}`]);
    if (sees) facts.push(["", sees.text]);
    else if (last) facts.push(["", last.to && last.to !== last.lane ? describe(last) : last.text]);
    return [lane, facts];
  });
}
