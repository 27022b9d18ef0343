// The levels, one for each design, and the rules for winning them. The middle part of an argument is its false step.
"use strict";
const levels = [{
  title: "Tell it to stop",
  rule: "n1 serves until it gets the registry's “stop” message.",
  argument: ["The registry sends “stop” and “start” together, so ", "n1 stops when n2 starts", "."],
  flaw: "The argument assumes that “stop” arrives in time, but a message can be lost or late.",
  hint: "Which fault keeps n1's heartbeats from the registry, and also keeps “stop” from n1?",
}, {
  title: "Count heartbeats",
  rule: "The registry answers each heartbeat with “ok”. n1 now also stops serving once it has sent three heartbeats since the last ok.",
  argument: ["n1 needs no message now. ", "It stops after three seconds", ", and the registry waits for five."],
  flaw: "The argument assumes that n1 keeps counting, but a paused server doesn't.",
  hint: "Do three heartbeats always take three seconds? Keep n1 from counting, and make sure that it still misses “stop”.",
  lapse: "counted to three",
}, {
  title: "Read the clock",
  rule: "Instead of counting, n1 sets a deadline three seconds ahead whenever it handles an ok. It serves only before the deadline.",
  argument: ["The clock never stops, and three seconds are less than five, so ", "n1's time runs out first", "."],
  flaw: "The argument assumes that an ok is recent, but a delayed ok starts n1's three seconds late.",
  hint: "n1 starts its three seconds when an ok arrives. Delay one that is sent before the silence begins. You need no pause.",
  lapse: "passed its deadline",
}, {
  title: "Ignore old answers",
  rule: "n1 keeps its three-second deadline, but ignores an ok unless it answers the latest heartbeat that n1 has sent.",
  argument: ["There is a heartbeat every second, so ", "an ok that counts is at most a second old", ". One plus three is less than five."],
  flaw: "The argument assumes that the latest heartbeat is recent, but a pause makes it old.",
  hint: "A heartbeat remains the latest until n1 sends another, and its ok comes back after 0.2s. What could begin in between?",
  lapse: "passed its deadline",
}, {
  title: "The lease",
  rule: "One more small repair gives n1 a lease: a right to serve that expires before n2 can take over. " +
    "No schedule of these faults breaks it, so there is nothing to win here.",
  argument: ["", "", ""],
  lapse: "lost its lease",
}];
const lease = levels.length - 1;

const breaks = (level, faults) => simulate(designs[level], faults).overlaps.length > 0;

// wins applies the exercise's rule: a schedule must break its design, but not the next one.
const wins = (level, faults) => level < lease && breaks(level, faults) && !breaks(level + 1, faults);

// levelWonBy returns the first level from this one on that faults win, or -1 if they don't break this one.
const levelWonBy = (level, faults) => breaks(level, faults) ? levels.findIndex((_, n) => n >= level && wins(n, faults)) : -1;

// whyItHolds returns one sentence about what kept the members from serving at once.
function whyItHolds(level, run) {
  if (!run.faults.length) return "Every heartbeat arrives, so n2 never starts. Add a fault, and drag its ends.";
  if (!run.replaced) return `The registry noticed at most ${roughly(length(run.silence))} of silence, and it starts n2 only after 5s.`;
  if (!run.alongside.length) return `The registry gave up on n1 at ${seconds(run.silence.until)}, but n2 never got its “start” message.`;
  const takeover = run.alongside[0].from, opening = `n2 took over at ${seconds(takeover)}, but n1`;
  const awake = run.alongside.find((phase) => phase.status !== "paused");
  if (!awake) return `${opening} was paused whenever n2 served.`;
  const cause = awake.status === "stopped" ? "been told to stop" : levels[level].lapse;
  const n = run.n1.findLastIndex((phase) => phase.from <= awake.from), at = seconds(run.n1[n].from);
  if (run.n1[n - 1]?.status === "paused") return `${opening} had ${cause} before it could serve again after its pause.`;
  const ignored = run.messages.some((m) => m.ignored && m.handled + term > takeover);
  return `${opening} had ${cause} at ${at}${ignored ? " and ignored the late ok" : ""}.`;
}

// roughly rounds a silence that is too short to a tenth of a second, but never up to the timeout.
const roughly = (time) => seconds(time < timeout - 10 ? Math.round(time / 10) * 10 : time);
