// Navigation for a deck. The URL's fragment holds the slide number. The speaker notes are
// the same page with the query "?notes", kept in sync through a BroadcastChannel.
//
// Interactive figures are kept in sync too. A figure's page dispatches the event "moved" when
// its position changes, and takes the position in the event "follow". A trace also dispatches
// "playing", and stops on "pause".
const slides = [...document.querySelectorAll(".slide")];
const figures = [...document.querySelectorAll("iframe")];
const positions = new Map(); // of the figures that have moved, by index
const playingElsewhere = new Set(); // the indexes of the traces that another window is playing
const channel = new BroadcastChannel(location.pathname);
const mode = document.body.classList;
let current = 0, following = false;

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
  channel.postMessage({ slide: current });
}

// follow moves a figure to the position that it has in another window.
function follow(figure, position) {
  positions.set(figure, position);
  following = true;
  figures[figure].contentWindow.dispatchEvent(new CustomEvent("follow", { detail: position }));
  following = false;
}

function resize() {
  document.body.style.setProperty("--fit", Math.min(innerWidth / 1280, innerHeight / 720));
}

const next = () => go(current + 1);
const previous = () => go(current - 1);
// press clicks a button of the trace on the current slide, if there is one.
const press = (id) => () => slides[current].querySelector("iframe")?.contentDocument.getElementById(id)?.click();

// playOrPause plays the trace on the current slide, or pauses it in whichever window is playing it.
function playOrPause() {
  const figure = figures.indexOf(slides[current].querySelector("iframe"));
  if (playingElsewhere.delete(figure)) channel.postMessage({ figure, pause: true });
  else press("play")();
}

const keys = {
  arrowright: next, arrowdown: next, pagedown: next, " ": next,
  arrowleft: previous, arrowup: previous, pageup: previous,
  p: playOrPause, ",": press("back"), ".": press("forward"),
  home: () => go(0),
  end: () => go(slides.length - 1),
  n: () => open(`?notes#${current + 1}`, "notes", "width=1120,height=630"),
  o: () => { mode.toggle("overview"); show(current); },
  f: () => document.fullscreenElement ? document.exitFullscreen() : document.documentElement.requestFullscreen(),
};

// keyName returns the name of a key in keys. One that types no ASCII character goes by its position on a US keyboard.
function keyName({ key, code }) {
  const isForeign = key === "Process" || /[^ -~]/.test(key); // an input method reports "Process"
  return (isForeign ? { Comma: ",", Period: "." }[code] ?? code.replace(/^Key/, "") : key).toLowerCase();
}

function onKey(event) {
  const action = keys[keyName(event)];
  if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  action();
}

// controlUses reports whether a key belongs to the control that has the focus. A presenter's clicker sends Page Up and Page Down.
function controlUses({ key, target }) {
  return !key.startsWith("Page") && target.matches(key === " " ? "button, summary, select" : "input, select, [role=slider]");
}

addEventListener("keydown", onKey);
addEventListener("load", () => {
  figures.forEach((frame, figure) => {
    // A click on a trace moves the focus into its frame, where the keys must keep working.
    if (frame.matches("[src^='traces/']")) frame.contentWindow.addEventListener("keydown", onKey);
    // The same goes for other figures, except for the keys that their controls use.
    else frame.contentWindow.addEventListener("keydown", (event) => { if (!controlUses(event)) onKey(event); });
    frame.contentWindow.addEventListener("playing", ({ detail: playing }) => channel.postMessage({ figure, playing }));
    frame.contentWindow.addEventListener("moved", ({ detail: position }) => {
      positions.set(figure, position);
      if (!following) channel.postMessage({ figure, position });
    });
  });
  channel.postMessage({ opened: true });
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
channel.onmessage = ({ data }) => {
  if (data.opened) positions.forEach((position, figure) => channel.postMessage({ figure, position }));
  else if (data.pause) figures[data.figure].contentWindow.dispatchEvent(new Event("pause"));
  else if ("playing" in data) playingElsewhere[data.playing ? "add" : "delete"](data.figure);
  else if ("figure" in data) follow(data.figure, data.position);
  else show(data.slide);
};
mode.toggle("speaker", location.search === "?notes");
resize();
followURL();
