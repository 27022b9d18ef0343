// The page. All of its state is in the URL's fragment. With the query "?slide", it fits on a slide.
"use strict";
let game = newGame(), saving;
const edit = newEditor({ preview: draw, commit });

// attack returns the schedule on show. The lease faces the player's most advanced one.
const attack = () => game.schedules[game.level] ?? game.schedules.findLast((faults) => faults.length) ?? [];

// write sets the text of elements by ID. It skips unchanged text, which a screen reader would repeat.
function write(texts) {
  for (const [id, text] of Object.entries(texts)) if ($(id).textContent !== text) $(id).textContent = text;
}

function judge(run) {
  const { level, schedules } = game, won = levelWonBy(level, run.faults);
  if (level === lease) {
    const outcome = schedules.every((faults, n) => wins(n, faults)) ? "You broke all four designs" : "This one can't be broken";
    return { state: "lease", outcome, reason: "Can you work out the rule? Write it in the workshop's Lease lesson, where it faces your four attacks." };
  }
  if (won < 0) return { state: "holds", outcome: "The design holds", reason: whyItHolds(level, run) };
  const both = `Both serve at ${seconds(run.overlaps[0].from)}`;
  if (won === level) return { state: "won", outcome: "You broke it!", reason: `${both}. ${levels[level].flaw}` };
  const hasAnother = wins(won, schedules[won]) && asGo(schedules[won], won) !== asGo(run.faults, won);
  const fate = hasAnother ? `It belongs to level ${won + 1}, which you have already won` : `It is kept for level ${won + 1}, which it wins`;
  const reason = `${both}, but this attack breaks the next design too. ${fate}. To win here, find one that the next design withstands.`;
  return { state: "later", outcome: "You found a later flaw", reason };
}

function draw() {
  const { level, schedules } = game, { title, rule, hint = "", argument: [before, step, after] } = levels[level];
  const run = simulate(designs[level], attack()), { state, outcome, reason } = judge(run);
  const go = level === lease ? schedules.map(asGo).join("\n") : asGo(attack(), level);
  document.body.dataset.state = state;
  write({ title: `Level ${level + 1}: ${title}`, rule, hint, before, step, after, outcome, reason, go, copy: "Copy Go", share: "Copy link" });
  drawRun($("run"), level, run);
  if (state === "won") {
    const repair = level + 1, last = repair === lease;
    write({ repaired: `The repair, “${levels[repair].title}”, withstands the same attack:`, next: last ? "See the last repair →" : "Break the repair →" });
    drawSummary($("rerun"), repair, simulate(designs[repair], attack()));
  }
  [...$("levels").children].forEach((button, n) => {
    const won = wins(n, schedules[n]);
    Object.assign(button, { className: won ? "won" : "", ariaCurrent: n === level, ariaLabel: `Level ${n + 1}: ${levels[n].title}${won ? ", won" : ""}` });
    button.firstChild.textContent = won ? "✓" : n + 1;
  });
}

// commit ends a change to the schedule. An attack on a later flaw goes to its level, unless that level is already won.
function commit() {
  const won = levelWonBy(game.level, attack());
  if (won > game.level && !wins(won, game.schedules[won])) game.schedules[won] = structuredClone(attack());
  draw();
  save();
}

// save records the game in the URL, and reports it to the deck or the book that contains the page.
function save() {
  const fragment = encode(game);
  $("problem").hidden = true;
  clearTimeout(saving); // Browsers limit how often the URL may change, and a held key would exceed the limit.
  saving = setTimeout(() => history.replaceState(null, "", `#${fragment}`), 100);
  dispatchEvent(new CustomEvent("moved", { detail: fragment }));
  parent.postMessage({ fragment }, "*");
}

function show(level) {
  game.level = level;
  $("help").open = false;
  edit(game.schedules[level] ?? []);
  draw();
}

function load(fragment) {
  clearTimeout(saving);
  try {
    game = decode(fragment);
    $("problem").hidden = true;
  } catch (error) {
    write({ problem: `This link ${error.message}, so it was not loaded. Ask for the link again, or play from here.` });
    $("problem").hidden = false;
  }
  show(game.level);
}

// shared returns the game for a link, which gives away no level but the one on show. From the lease, it is a new game.
function shared() {
  const { level, schedules } = game;
  return level === lease ? newGame() : { level, schedules: schedules.map((faults, n) => n === level ? faults : []) };
}

// copy uses execCommand, because the book's sandbox and plain HTTP both rule out navigator.clipboard.
function copy(button, text) {
  const area = Object.assign(document.createElement("textarea"), { value: text, readOnly: true });
  button.after(area);
  area.select();
  button.textContent = document.execCommand("copy") ? "Copied" : "Copying is blocked";
  area.remove();
  button.focus();
}

levels.forEach(({ title }, n) => {
  const button = $("levels").appendChild(document.createElement("button"));
  button.append(document.createElement("b"), Object.assign(document.createElement("span"), { textContent: title }));
  button.onclick = () => {
    show(n);
    save();
  };
});
$("next").onclick = () => {
  const next = game.level + 1;
  // The attack carries over without its pauses, which would turn the delay that wins level 3 into an attack on level 4.
  if (game.schedules[next]?.length === 0) game.schedules[next] = structuredClone(attack().filter((f) => f.kind !== "pause"));
  show(next);
  save();
  $("title").focus();
};
$("copy").onclick = () => copy($("copy"), $("go").textContent);
$("share").onclick = () => copy($("share"), new URL(`#${encode(shared())}`, location.href).href);
if (parent !== window) for (const link of document.links) {
  link.target = "_blank";
  const sandboxed = window.origin === "null"; // In the book, a link can't leave the frame, so the book follows it instead.
  if (sandboxed) link.onclick = (event) => {
    event.preventDefault();
    parent.postMessage({ link: link.href }, "*");
  };
}
addEventListener("hashchange", () => load(location.hash.slice(1)));
addEventListener("follow", (event) => load(event.detail));
new ResizeObserver(draw).observe($("run"));
new ResizeObserver(() => parent.postMessage({ height: Math.ceil(document.body.getBoundingClientRect().height) }, "*")).observe(document.body);
document.documentElement.classList.toggle("slide", location.search === "?slide");
load(location.hash.slice(1));
