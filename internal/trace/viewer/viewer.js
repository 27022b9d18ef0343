// The page's state and controls. With the query "?slide", the page shows only a large timeline.
const $ = (id) => document.getElementById(id);
const trace = JSON.parse($("trace").textContent);
const slide = location.search === "?slide";
if (slide) { // Lanes that only renew their leases would take room from the others.
  const busy = new Set(trace.events.flatMap((e) => (e.kind === "lease" ? [] : [e.lane, e.to])));
  trace.events = trace.events.filter((e) => busy.has(e.lane));
}
const dark = matchMedia("(prefers-color-scheme: dark)");
const runs = [trace, trace.reference].filter(Boolean).map(newRun);
let view, timeline, cursor, veil, current = 0, player;
let stepping = false; // whether the steps after the current one are dimmed

const rem = () => parseFloat(getComputedStyle(document.documentElement).fontSize);
const rowHeight = () => Math.round(rem() * 2.1);
const step = () => view.rows[current];

// show displays run with the current filters, at the first row for which position is true.
function show(run, position) {
  view = viewOf(run, $("identity").value, $("everything").checked);
  if (!view.rows.length) view.rows = view.steps = [{ lane: "", i: 0, at: 0, text: "No events match the filter." }];
  const failed = run.trace.failure;
  $("verdict").textContent = run.trace.verdict ?? (failed ? "Violated" : "Holds");
  $("verdict").className = !run.trace.verdict ? "" : failed ? "withstood" : "broken";
  document.body.classList.toggle("failed", !!failed);
  $("yours").ariaPressed = run === runs[0];
  $("reference").ariaPressed = run !== runs[0];
  $("lanes").replaceChildren();
  for (const lane of run.lanes) {
    const outside = run.external.has(lane), involved = failed && lane && mentions(failed.happened, lane);
    element($("lanes"), "b", outside ? "external" : involved ? "involved" : "", laneName(lane)).title = outside ? `${lane} (external system)` : lane;
  }
  if (!run.lanes.length) element($("lanes"), "p", "", "This test records no messages between participants, so its steps are a list.");
  for (const item of document.querySelectorAll("[data-shows]")) {
    const { shows } = item.dataset;
    const typeOf = (s) => (s.type === "activation" && !s.identity ? "running" : s.type);
    item.hidden = !view.spans.some((s) => typeOf(s) === shows || s[shows]) && !view.steps.some((e) => e[shows]) && !run[shows]?.size;
  }
  explain(run);
  layOut();
  go(search(view.rows, position), true);
}

// layOut draws everything that depends on the size of the window or on the theme.
function layOut() {
  color = dark.matches && !slide ? darkColors : lightColors;
  const { lanes } = view.run, box = $("timeline"), em = slide ? rem() * 1.3 : Math.max(15, rem());
  const width = `${$("sequence").clientWidth - 1}px`; // excludes the scrollbar, and may have been rounded up
  Object.entries({ width, row: `${rowHeight()}px`, count: Math.max(1, lanes.length), total: view.rows.length })
    .forEach(([name, value]) => $("sequence").style.setProperty(`--${name}`, value));
  box.hidden = !slide && !view.spans.length && !view.run.external.size && view.rows.length < 30 || !lanes.length;
  const laneHeight = slide ? (box.clientHeight - em * 3) / lanes.length : em * Math.max(1.4, Math.min(3.2, 9.5 / lanes.length));
  timeline = drawTimeline(view, { width: box.clientWidth, em, laneHeight, brief: slide });
  veil = shape(timeline.svg, "rect", { width: "100%", height: timeline.bottom, fill: color.paper, opacity: slide ? 0.88 : 0.55, class: "moving" });
  timeline.labels.before(veil);
  cursor = shape(timeline.svg, "rect", { width: 2, height: timeline.bottom, fill: color.ink, class: "moving" });
  box.replaceChildren(timeline.svg);
}

// go makes row n the current step, and scrolls to it.
function go(n, center) {
  const before = current;
  current = Math.max(0, Math.min(view.rows.length - 1, n));
  if (current !== before) dispatchEvent(new CustomEvent("moved", { detail: current }));
  const e = step(), box = $("sequence"), top = current * rowHeight(), room = box.clientHeight - $("lanes").offsetHeight - rowHeight();
  box.scrollTop = center ? rowHeight() * Math.round(current - room * 0.4 / rowHeight()) : Math.min(Math.max(box.scrollTop, top - room + rowHeight()), top - rowHeight());
  box.setAttribute("aria-activedescendant", `row-${current}`);
  redrawRows();
  const x = timeline.x(e), atEnd = current === view.rows.length - 1, whole = atEnd || !stepping;
  cursor.style.translate = `${x - 1}px`;
  cursor.style.opacity = whole || slide ? 0 : 1;
  veil.style.translate = `${whole ? innerWidth : x + rem() / 2}px`;
  for (const text of timeline.labels.children) text.classList.toggle("future", !whole && text.dataset.x > x + 1);
  $("caption").textContent = slide ? `${seconds(e.at)}  ${describe(e)}` : `Step ${current + 1} of ${view.rows.length}`;
  explainStep(view, e, current + 1);
}

function redrawRows() {
  const box = $("sequence"), last = view.rows.length - 1, first = Math.min(last, Math.max(0, Math.floor(box.scrollTop / rowHeight()) - 1));
  drawRows($("rows"), view, first, Math.min(last, first + Math.ceil(box.clientHeight / rowHeight()) + 2), current, stepping);
}

function jump(run, e) {
  pause();
  stepping = false;
  if (e.identity && e.identity !== $("identity").value) $("identity").value = "";
  const hidden = () => !viewOf(run, $("identity").value, $("everything").checked).rows.includes(e);
  if (hidden()) $("everything").checked = true;
  show(run, (row) => row.i >= e.i);
}

function pause() {
  if (player) dispatchEvent(new CustomEvent("playing", { detail: false }));
  player = clearTimeout(player);
  $("play").textContent = "Play";
}

// play advances through the rows, pausing longer at anything other than a message.
function play() {
  if (player) return pause();
  const advance = (n) => {
    go(n);
    if (current === view.rows.length - 1) return pause();
    player = setTimeout(() => advance(current + 1), step().kind === "message" && view.rows.length > 60 ? 120 : slide ? 1100 : 700);
    dispatchEvent(new CustomEvent("playing", { detail: true }));
  };
  $("play").textContent = "Pause";
  stepping = true;
  advance(current === view.rows.length - 1 ? 0 : current + 1);
}

function move(n) {
  pause();
  stepping = true;
  go(n);
}

function refilter() {
  const { i } = step();
  show(view.run, (row) => row.i >= i);
}

// switchTo shows the other run at the same moment.
function switchTo(run) {
  const e = step(), n = current;
  if (!run || run === view.run) return;
  if (e === view.run.differs) return jump(run, run.differs);
  show(run, (row) => (run.timed ? row.at >= e.at : row.i >= n));
}

const keys = {
  arrowleft: () => move(current - 1), arrowup: () => move(current - 1),
  arrowright: () => move(slide && current === view.rows.length - 1 ? 0 : current + 1), arrowdown: () => move(current + 1),
  pageup: () => move(current - 10), pagedown: () => move(current + 10),
  home: () => move(0), end: () => move(Infinity), " ": play,
  "/": () => $("identity").focus(),
  m: () => $("everything").click(),
  r: () => switchTo(runs.find((run) => run !== view.run)),
  c: () => view.run.cause && jump(view.run, view.run.cause),
  d: () => view.run.differs && jump(view.run, view.run.differs),
};

// keyName returns the name of a key in keys. One that types no ASCII character goes by its position on a US keyboard.
function keyName({ key, code }) {
  const isForeign = key === "Process" || /[^ -~]/.test(key); // an input method reports "Process"
  return (isForeign ? { Slash: "/" }[code] ?? code.replace(/^Key/, "") : key).toLowerCase();
}

addEventListener("keydown", (event) => {
  const key = keyName(event), control = event.target.localName;
  if (slide || !Object.hasOwn(keys, key) || event.ctrlKey || event.metaKey || event.altKey) return;
  if (control === "select" ? !["arrowleft", "arrowright"].includes(key) : key === " " && ["button", "input"].includes(control)) return;
  event.preventDefault();
  keys[key]();
});
const redraw = () => { layOut(); go(current); };
addEventListener("resize", redraw);
dark.addEventListener("change", redraw);
document.fonts.addEventListener("loadingdone", redraw); // labels were measured in another font
// A deck uses the events "moved" and "follow" to keep its windows at the same step, and
// "playing" and "pause" to let one window pause another.
addEventListener("pause", pause);
addEventListener("follow", (event) => move(event.detail));
$("back").onclick = keys.arrowleft;
$("forward").onclick = keys.arrowright;
$("play").onclick = play;
$("identity").onchange = $("everything").onchange = refilter;
$("yours").onclick = () => switchTo(runs[0]);
$("reference").onclick = () => switchTo(runs[1]);
$("sequence").onscroll = redrawRows;
$("rows").onclick = (event) => {
  const row = event.target.closest(".row");
  if (row) move(Number(row.dataset.row));
  if (row?.dataset.kind === "fold") $("everything").click();
};
$("timeline").onclick = (event) => {
  const x = event.clientX - timeline.svg.getBoundingClientRect().left;
  move(search(view.rows, (e) => timeline.x(e) >= x - 3));
};

document.documentElement.classList.toggle("slide", slide);
document.title = trace.title;
$("title").textContent = [trace.title, trace.seed && `seed ${trace.seed}`, trace.schedule].filter(Boolean).join(" · ");
$("claim").textContent = trace.claim;
if (!($("replay").hidden = !trace.replay)) {
  element($("replay"), "h2", "", "Replay");
  element($("replay"), "code", "", trace.replay);
}
if (!($("runs").hidden = $("compare-keys").hidden = runs.length < 2)) markDifference(runs);
const identities = [...new Set(runs.flatMap((run) => run.identities))];
for (const identity of identities) element($("identity"), "option", "", identity).value = identity;
$("identity").hidden = identities.length < 2;
$("everything").parentElement.hidden = runs.every((run) => run.steps.length <= 60 && !run.steps.some((e) => e.routine || e.checking));
// A long run opens filtered to the identity that its failure is about, unless that would hide the account.
const [{ steps, account, cause, culprit }] = runs, long = steps.filter((e) => !e.routine && !e.checking).length > 60;
if (long && culprit && account.every(({ e }) => !e.identity || e.identity === culprit)) $("identity").value = culprit;
show(runs[0], (row) => !slide && row.i >= cause?.i);
