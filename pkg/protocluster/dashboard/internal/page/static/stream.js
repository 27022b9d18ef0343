// The shared worker that holds the event stream for all tabs. It replays the current state to each
// new tab.
import { stream } from "./feed.js";

const ports = new Set(), most = { events: 200, points: 120 };
let source, cache;

function begin() {
  cache = { last: ["error", false], state: undefined, dots: new Map(), events: [], points: [] };
  source = stream(take);
}

function take(name, value) {
  if (name === "open") Object.assign(cache, { dots: new Map(), events: [], points: [] }); // the server resends everything
  if (name === "open" || name === "error") cache.last = [name, value];
  else if (name === "state") {
    cache.state = value;
    for (const address of cache.dots.keys()) if (!value.members.some((m) => m.address === address)) cache.dots.delete(address);
  }
  else if (name === "dots") cache.dots.set(value.address, value);
  else cache[name] = [...cache[name], ...value].slice(-most[name]);
  for (const port of ports) port.postMessage([name, value]);
}

function welcome(port) {
  ports.add(port);
  if (source.readyState === EventSource.CLOSED) begin(); // reloading a tab reconnects
  port.postMessage(cache.last);
  if (cache.last[0] !== "open") return;
  if (cache.state) port.postMessage(["state", cache.state]);
  for (const dots of cache.dots.values()) port.postMessage(["dots", dots]);
  for (const name of ["events", "points"]) if (cache[name].length) port.postMessage([name, cache[name]]);
}

begin();
self.onconnect = (e) => {
  const port = e.ports[0];
  port.onmessage = (m) => { if (m.data === "bye") ports.delete(port); else welcome(port); };
  welcome(port);
};
