// Entry point. Routes stream events to the cards, the map, the charts and the event log.
import { DotMap } from "./map.js";
import { Charts } from "./charts.js";
import { Lab } from "./lab.js";
import { follow } from "./feed.js";
import { mark } from "./shapes.js";

const $ = (id) => document.getElementById(id);
const make = (tag, className, text) => {
  const e = document.createElement(tag);
  if (className) e.className = className;
  if (text !== undefined) e.textContent = text;
  return e;
};
const set = (e, text) => { if (e.textContent !== text) e.textContent = text; };
const number = new Intl.NumberFormat("en");
const whole = (n) => number.format(Math.round(n));
const short = (epoch) => (epoch.length > 6 ? "…" + epoch.slice(-6) : epoch);
const clock = (t) => { const d = new Date(t); return d.toTimeString().slice(0, 8) + "." + Math.floor(d.getMilliseconds() / 100); };
const seconds = (ms) => (ms < 9950 ? (ms / 1000).toFixed(1) : Math.round(ms / 1000)) + " s";

const map = new DotMap($("dots"), $("map"), $("tip"), (name) => find(name));
const charts = new Charts();
const lab = new Lab($("lab"), $("cuts"), (text, bad) => notice(text, bad), (done) => showDeeds(done));
const cards = new Map(); // by address
let state;

// A notice overlays the page, so that buttons do not shift under the pointer.
function notice(text, bad) {
  clearTimeout(notice.timer);
  $("notice").hidden = !text;
  $("notice").className = bad ? "bad" : "";
  set($("notice"), text || "");
  if (text) notice.timer = setTimeout(notice, bad ? 15000 : 6000);
}

// Cards are updated in place to preserve focus and selection.
function newCard(address) {
  const card = make("article", "card");
  card.dataset.address = address;
  const head = make("header"), icon = mark(-1), name = make("h3"), pill = make("span", "pill");
  head.append(icon, name, pill);
  const sum = make("div", "sum"), n = make("b"), unit = make("span");
  sum.append(n, unit);
  const line = make("div", "line"), rate = make("span"), epoch = make("span"), lease = make("span", "lease"), note = make("span");
  line.append(rate, epoch, lease, note);
  const bar = make("i"), left = make("span"), field = make("div", "field"), acts = make("div", "acts");
  card.append(head, sum, line, field, acts);
  return { card, icon, name, pill, n, unit, epoch, lease, bar, left, rate, note, field, acts, colour: -1 };
}

// Returns a member's CSS class and status text.
function status(m) {
  if (!m.answers && m.heard) return [m.status === "out" ? "out" : "silent", (m.status === "out" ? "removed" : "not responding") + ", " + seconds(m.silent)];
  if (m.status === "out") return ["out", "removed, still responding"];
  if (!m.heard) return m.trouble ? ["silent", "no response yet"] : ["changing", m.status];
  if (m.status !== "up") return ["changing", m.status];
  return ["up", "up"];
}

function showCard(m) {
  let c = cards.get(m.address);
  if (!c) {
    c = newCard(m.address);
    cards.set(m.address, c);
  }
  const [kind, text] = status(m);
  const className = `card ${kind} c${m.colour < 0 ? "" : m.colour % 8}`;
  if (c.card.className !== className) c.card.className = className;
  c.card.dataset.member = m.name;
  c.card.dataset.state = kind;
  c.card.title = `${m.address}, id ${m.id || "unknown"}${m.trouble ? "\n" + m.trouble : ""}`;
  if (c.colour !== m.colour) {
    c.colour = m.colour;
    const icon = mark(m.colour);
    c.icon.replaceWith(icon);
    c.icon = icon;
  }
  set(c.name, m.name);
  set(c.pill, text);
  set(c.n, m.heard ? whole(m.identities) : "–");
  set(c.unit, (m.identities === 1 ? "identity" : "identities") + (m.answers || !m.heard ? "" : " when last seen"));
  set(c.epoch, m.heard ? "epoch " + short(m.epoch) : "");
  c.epoch.title = m.epoch;
  showLease(c, m);
  set(c.rate, m.answers ? whole(m.rate) + " msg/s" : "");
  set(c.note, m.answers ? storeNote(m) : "");
  return c;
}

function storeNote(m) {
  if (m.storeOut > 0) return "view store unreachable for " + seconds(m.storeOut);
  return m.stateOut > 0 ? "state store failing for " + seconds(m.stateOut) : "";
}

let longest = 1000; // longest lease seen, in milliseconds; the scale of the lease bar

function showLease(c, m) {
  c.lease.hidden = !m.leases || !m.answers;
  if (c.lease.hidden) return;
  c.lease.className = m.leased ? "lease" : "lease none";
  if (m.leased) {
    if (c.bar.parentNode !== c.lease) c.lease.replaceChildren("lease ", c.bar, c.left);
    longest = Math.max(longest, m.lease);
    c.bar.style.setProperty("--left", m.lease / longest);
    set(c.left, (m.lease / 1000).toFixed(2) + " s");
  } else if (c.lease.textContent !== "no lease") c.lease.replaceChildren("no lease");
}

function showState(s) {
  state = s;
  set($("cluster"), s.cluster);
  const up = s.members.filter((m) => m.status === "up" && m.answers).length, all = s.members.filter((m) => m.status !== "out").length;
  set($("fact-members"), up === all ? String(all) : `${up} of ${all}`);
  set($("fact-epoch"), short(s.epoch));
  $("fact-epoch").title = s.epoch;
  set($("fact-identities"), whole(s.identities));
  const host = $("cards"), seen = new Set(), n = s.members.length;
  const columns = n <= 4 ? Math.max(1, n) : n <= 6 ? 3 : n <= 8 ? 4 : n <= 15 ? 5 : 5;
  $("map").style.setProperty("--columns", columns);
  host.classList.toggle("many", n > 6);
  s.members.forEach((m, i) => {
    const c = showCard(m);
    seen.add(m.address);
    if (host.children[i] !== c.card) host.insertBefore(c.card, host.children[i] || null);
  });
  for (const [address, c] of cards) if (!seen.has(address)) { c.card.remove(); cards.delete(address); }
  if (n === 0) host.replaceChildren(make("p", "", "No members yet."));
  else if (host.firstChild && !host.firstChild.dataset.address) host.firstChild.remove();
  map.members(s.members.map((m) => ({ address: m.address, name: m.name, colour: m.colour, acts: m.answers && !(m.leases && !m.leased && m.identities > 0), away: (m.status === "out" ? 1e9 : 0) + m.silent, field: cards.get(m.address).field })), s.twice > 0);
  lab.place(new Map(s.members.map((m) => [m.name, cards.get(m.address)])));
  $("legend").hidden = false;
  set($("legend-dots"), (s.each > 1 ? `Each dot represents ${whole(s.each)} identities, sampled by hash.` : "Each dot is an identity.") +
    " A ring marks a recent move, and a hollow dot a last known location." +
    (s.twice > 0 ? ` ${s.twice} are active on two members.` : ""));
  $("app").hidden = false;
  document.documentElement.dataset.ready = "true";
}

const happened = []; // events from the server
let deeds = []; // actions taken in the lab
function showEvents(events) {
  happened.push(...events);
  happened.sort((a, b) => (a.at < b.at ? 1 : a.at > b.at ? -1 : b.id - a.id));
  happened.length = Math.min(happened.length, 200);
  drawEvents();
}

// The lab reports ages, because its clock may differ from the dashboard server's.
function showDeeds(done) {
  if (!state) return;
  const known = new Map(deeds.map((d) => [d.id, d]));
  deeds = done.map((d) => known.get(d.id) || { ...d, at: new Date(Date.parse(state.at) - d.ago).toISOString() });
  if (deeds.some((d) => !known.has(d.id))) drawEvents();
}

function drawEvents() {
  const since = happened.length ? Date.parse(happened.at(-1).at) - 1000 : 0;
  const all = [...happened, ...deeds.filter((d) => Date.parse(d.at) > since).map((d) => ({ ...d, weight: "deed" }))];
  all.sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
  $("happened").replaceChildren(...all.map((e) => {
    const li = make("li", e.weight);
    const time = make("time", "", clock(e.at));
    time.dateTime = e.at;
    li.append(time, make("span", "", e.text));
    if (e.epoch) li.title = "epoch " + e.epoch;
    return li;
  }));
  charts.events(all);
}

// The search is repeated for as long as its result is open.
let wanted = "", asking = 0;
async function find(q) {
  if (q !== wanted && !q) return;
  wanted = q;
  $("q").value = q;
  const mine = ++asking;
  let answer;
  try {
    const response = await fetch("identity?q=" + encodeURIComponent(q));
    answer = await response.json();
  } catch {
    answer = { error: "The dashboard server is not responding." };
  }
  if (mine !== asking || wanted !== q) return;
  $("found").hidden = false;
  $("app").classList.add("finding");
  set($("found-name"), answer.identity || q);
  set($("found-answer"), answer.error || answer.answer + (answer.unasked.length ? `. No response from: ${answer.unasked.join(", ")}` : "") + ".");
  $("found-inspect")?.setAttribute("href", "inspect?id=" + encodeURIComponent(q));
  showStays(answer.stays || []);
  map.highlight(answer.dot, answer.identity);
  clearTimeout(find.timer);
  if (!answer.error) find.timer = setTimeout(() => wanted === q && find(q), 700);
}

function showStays(stays) {
  $("stays").replaceChildren(...stays.map((s, i) => {
    const past = !(s.lives && s.seen);
    const e = make("div", `stay c${s.colour < 0 ? "" : s.colour % 8}${past ? " past" : ""}`);
    e.append(make("h3", "", s.name + (past ? (s.lives ? " (last seen)" : " (previous)") : "")));
    const dl = make("dl");
    const row = (term, text) => dl.append(make("dt", "", term), make("dd", "", text));
    row("reason", s.why);
    row("activation", s.token ? "fencing token " + s.token : "no fencing token");
    row("epoch", s.epoch);
    row("since", clock(s.began) + (s.ended ? " until " + clock(s.ended) : ""));
    if (s.end) row("outcome", s.end);
    row("messages", whole(s.handled));
    e.append(dl);
    if (i < 3 && s.last.length) {
      const table = make("table");
      for (const m of s.last) {
        const tr = make("tr");
        tr.append(make("td", "", clock(m.at)), make("td", "", m.type), make("td", "", { handled: "one-way", asked: "request" }[m.outcome] ?? m.outcome), make("td", "", m.took < 1 ? Math.round(m.took * 1000) + " µs" : m.took.toFixed(1) + " ms"));
        table.append(tr);
      }
      e.append(table);
    }
    return e;
  }));
}

function closeFound() {
  wanted = "";
  asking++;
  clearTimeout(find.timer);
  $("found").hidden = true;
  $("app").classList.remove("finding");
  map.highlight(undefined);
}

$("search").addEventListener("submit", (e) => {
  e.preventDefault();
  const q = $("q").value.trim();
  history.replaceState(null, "", q ? "?q=" + encodeURIComponent(q) : "./");
  if (q) find(q); else closeFound();
});
$("close").addEventListener("click", () => { closeFound(); $("q").focus(); });
document.addEventListener("keydown", (e) => {
  const typing = e.target instanceof HTMLInputElement;
  if (e.key === "/" && !typing && !e.ctrlKey && !e.metaKey && !e.altKey) { e.preventDefault(); slash = true; }
  if (e.key === "Escape") { closeFound(); if (typing) e.target.blur(); }
});

// Focus on keyup, so that the slash is not typed into the field.
let slash = false;
document.addEventListener("keyup", (e) => {
  if (e.key === "/" && slash) { $("q").focus(); $("q").select(); }
  slash = false;
});

function live(on, text) {
  $("live").className = on ? "on" : "";
  set($("live"), text);
}

// The server sends four updates a second. If they stop, the page is dimmed and shows the age of
// its data.
const fresh = 2500; // milliseconds
let heard, ended = false;
function age() {
  if (heard === undefined) return;
  const old = performance.now() - heard, stale = old > fresh;
  document.documentElement.classList.toggle("stale", stale);
  if (!stale) return;
  $("verdict").className = "bad";
  set($("verdict"), `Last updated ${seconds(old)} ago: the dashboard server is not responding${ended ? "; reload the page" : ""}`);
  document.title = `? ${state.cluster}`;
}
setInterval(age, 500);

function showVerdict(s) {
  let { weight, text } = s.verdict;
  const cuts = lab.partitions(); // the members may all be serving, so only the lab can report these
  if (cuts.length) {
    const what = cuts.length > 1 ? `${cuts.length} network partitions` : `Partition between ${cuts[0].join(" and ")}`;
    text = weight === "good" ? `${what}: still serving ${text.replace(/^Healthy: /, "")}` : `${what}. ${text}`;
    if (weight !== "worst") weight = "bad";
  }
  $("verdict").className = weight;
  set($("verdict"), text);
  document.title = `${{ good: "", plain: "" }[weight] ?? "▼ "}${s.cluster} · live`;
}

const news = {
  open() { happened.length = 0; charts.clear(); live(true, "live"); },
  error(over) { ended = over; live(false, over ? "disconnected; reload the page" : "reconnecting…"); },
  state(s) { heard = performance.now(); showState(s); showVerdict(s); age(); },
  dots: (d) => map.sample(d),
  events: showEvents,
  points: (points) => charts.add(points),
};
follow((name, value) => news[name](value));
live(false, "connecting…");
if ($("q").value.trim()) find($("q").value.trim());
