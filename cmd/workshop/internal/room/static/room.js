// Polls for the view every second. Unlike a stream, polling recovers by itself after the machine sleeps, and it is cheap on localhost.
const view = document.getElementById("view"), stale = document.getElementById("stale");
let shown = "", last = new Date();

async function look() {
  try {
    const answer = await fetch("view", { signal: AbortSignal.timeout(3000) });
    if (!answer.ok) throw new Error(answer.statusText);
    show(await answer.text());
    last = new Date();
    stale.hidden = true;
  } catch {
    stale.textContent = `The room is closed. Last updated at ${last.toLocaleTimeString([], { hour: "2-digit", minute: "2-digit" })}.`;
    stale.hidden = false;
  }
  document.documentElement.classList.toggle("stale", !stale.hidden);
}

// show updates the view if it has changed, preserving keyboard focus.
function show(text) {
  if (text === shown) return;
  shown = text;
  const focus = document.activeElement?.id;
  view.innerHTML = text;
  if (focus) (document.getElementById(focus) ?? document.querySelector("#hands button"))?.focus();
  const hands = document.querySelectorAll("#hands form").length;
  document.title = hands ? `(${hands}) Workshop room` : "Workshop room";
}

// Submit in the background so that the button does not reload the page.
view.addEventListener("submit", async (e) => {
  e.preventDefault();
  await fetch("helped", { method: "POST", body: new URLSearchParams({ sign: e.submitter.value }) }).catch(() => {});
  look();
});
document.addEventListener("visibilitychange", () => { if (!document.hidden) look(); });
setInterval(look, 1000);
look();
