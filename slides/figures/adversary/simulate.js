// A port of exercises_test/internal/takeover, which is the authority. slides/book/game_test.go compares the two.
// All times are whole steps of 10 ms. A fault is { kind, node, peer, from, until, by }.
"use strict";
const second = 100, latency = 10, runLength = 20 * second, timeout = 5 * second, term = 3 * second;

// A design decides from n1's memory whether it serves, whether an ok counts, and when the term that an ok grants begins.
const withinTerm = (memory, now) => now < memory.renewed + term;
const basic = { serves: () => true, counts: () => true, renews: (memory, ok, now) => now };
const designs = [
  basic,
  { ...basic, serves: (memory) => memory.pending < 3 },
  { ...basic, serves: withinTerm },
  { ...basic, serves: withinTerm, counts: (memory, ok) => ok.number === memory.latest },
  { ...basic, serves: withinTerm, renews: (memory, ok) => Math.max(memory.renewed, memory.asked[ok.number]) },
];

// simulate runs a design under a schedule. Unlike the Go version, it continues to the end after an overlap.
// In the result, n1 and n2 are lists of phases { status, from, until }, and alongside holds n1's phases while n2 serves.
function simulate(design, faults) {
  const run = { faults, messages: [], n1: [], n2: [], alongside: [], silence: { from: 0, until: 0 }, replaced: false };
  const memory = { latest: 0, pending: 0, renewed: 0, asked: [] };
  const inFlight = []; // in order of arrival; includes the messages that wait for a paused node
  let now = 0, nextBeat = second, heard = 0, stopped = false, started = false;
  const active = (f) => f.from <= now && now < f.until;
  const paused = (node) => faults.some((f) => f.kind === "pause" && f.node === node && active(f));

  function send(verb, from, to, number) {
    const m = { verb, from, to, number, sent: now, arrives: now + latency };
    for (const f of faults.filter(active)) {
      const forward = f.node === from && f.peer === to, backward = f.node === to && f.peer === from;
      if (f.kind === "partition" && (forward || backward)) m.lost = true;
      if (f.kind === "delay" && forward) m.arrives += f.by;
    }
    run.messages.push(m);
    if (!m.lost) inFlight.splice(inFlight.findLastIndex((other) => other.arrives <= m.arrives) + 1, 0, m);
  }

  function handle(m) {
    m.handled = now;
    if (m.verb === "start") started = true;
    if (m.verb === "stop") stopped = true;
    if (m.verb === "heartbeat") {
      heard = now;
      send(run.replaced ? "stop" : "ok", "registry", "n1", m.number);
    }
    if (m.verb === "ok") {
      m.ignored = !design.counts(memory, m);
      if (!m.ignored) Object.assign(memory, { pending: 0, renewed: design.renews(memory, m, now) });
    }
  }

  function deliver() {
    const due = (m) => m.arrives <= now && !paused(m.to);
    while (inFlight.some(due)) handle(...inFlight.splice(inFlight.findIndex(due), 1));
  }

  function beat() {
    if (now < nextBeat || stopped || paused("n1")) return;
    nextBeat = now - now % second + second;
    memory.pending++;
    memory.asked[++memory.latest] = now;
    send("heartbeat", "n1", "registry", memory.latest);
  }

  function detect() {
    if (run.replaced || paused("registry")) return;
    if (now - heard > length(run.silence)) run.silence = { from: heard, until: now };
    if (now - heard < timeout) return;
    run.replaced = true;
    send("stop", "registry", "n1");
    send("start", "registry", "n2");
  }

  function record(phases, status) {
    const last = phases.at(-1);
    if (last?.status === status && last.until === now) last.until++;
    else phases.push({ status, from: now, until: now + 1 });
  }

  for (; now < runLength; now++) {
    deliver();
    beat();
    detect();
    const n1 = stopped ? "stopped" : paused("n1") ? "paused" : design.serves(memory, now) ? "serving" : "lapsed";
    const n2 = !started ? "standby" : paused("n2") ? "paused" : "serving";
    record(run.n1, n1);
    record(run.n2, n2);
    if (n2 === "serving") record(run.alongside, n1);
  }
  run.overlaps = run.alongside.filter((phase) => phase.status === "serving");
  return run;
}

const length = (span) => span.until - span.from;
const seconds = (time) => `${time / second}s`;
