// Navigation for a deck. The URL's fragment holds the slide number. The speaker notes are
// the same page with the query "?notes", kept in sync through a BroadcastChannel.
const slides = [...document.querySelectorAll(".slide")];
const channel = new BroadcastChannel(location.pathname);
const mode = document.body.classList;
let current = 0;

function show(index) {
  current = Math.max(0, Math.min(slides.length - 1, index));
  slides.forEach((slide, i) => {
    slide.classList.toggle("current", i === current);
    slide.classList.toggle("next", i === current + 1);
  });
  const notes = slides[current].querySelector("template")?.innerHTML ?? "";
  document.getElementById("notes").innerHTML = notes.replace(/`(.+?)`/g, "<code>$1</code>");
  history.replaceState(null, "", `#${current + 1}`);
  if (mode.contains("overview")) slides[current].scrollIntoView({ block: "nearest" });
}

function go(index) {
  show(index);
  channel.postMessage(current);
}

function resize() {
  document.body.style.setProperty("--fit", Math.min(innerWidth / 1280, innerHeight / 720));
}

const next = () => go(current + 1);
const previous = () => go(current - 1);
// press clicks a button of the trace on the current slide, if there is one.
const press = (id) => () => slides[current].querySelector("iframe")?.contentDocument.getElementById(id)?.click();
const keys = {
  arrowright: next, arrowdown: next, pagedown: next, " ": next,
  arrowleft: previous, arrowup: previous, pageup: previous,
  p: press("play"), ",": press("back"), ".": press("forward"),
  home: () => go(0),
  end: () => go(slides.length - 1),
  n: () => open(`?notes#${current + 1}`, "notes", "width=1120,height=630"),
  o: () => { mode.toggle("overview"); show(current); },
  f: () => document.fullscreenElement ? document.exitFullscreen() : document.documentElement.requestFullscreen(),
};

function onKey(event) {
  const action = keys[event.key.toLowerCase()];
  if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  action();
}

addEventListener("keydown", onKey);
// A click on a trace moves the focus into its frame, where the keys must keep working.
addEventListener("load", () => {
  for (const frame of document.querySelectorAll("iframe[src^='traces/']")) frame.contentWindow.addEventListener("keydown", onKey);
});
slides.forEach((slide, i) => {
  slide.dataset.number = i + 1;
  slide.addEventListener("click", (event) => {
    if (mode.contains("overview")) {
      mode.remove("overview");
      go(i);
    } else if (event.clientX > innerWidth * 0.9) {
      next();
    } else if (event.clientX < innerWidth * 0.1) {
      previous();
    }
  });
});
const followURL = () => show((parseInt(location.hash.slice(1)) || 1) - 1);
addEventListener("hashchange", followURL);
addEventListener("resize", resize);
channel.onmessage = (event) => show(event.data);
mode.toggle("speaker", location.search === "?notes");
resize();
followURL();
