// The shared worker that holds the event stream for all tabs. It replays the current state to each
// new tab.
import { stream } from "./feed.js";

const ports = new Set(), most = { events: 200, points: 120 };
let source, said;

function begin() {
  said = { last: ["error", false], state: undefined, dots: new Map(), events: [], points: [] };
  source = stream(take);
}

function take(name, value) {
  if (name === "open") Object.assign(said, { dots: new Map(), events: [], points: [] }); // the server resends everything
  if (name === "open" || name === "error") said.last = [name, value];
  else if (name === "state") {
    said.state = value;
    for (const address of said.dots.keys()) if (!value.members.some((m) => m.address === address)) said.dots.delete(address);
  }
  else if (name === "dots") said.dots.set(value.address, value);
  else said[name] = [...said[name], ...value].slice(-most[name]);
  for (const port of ports) port.postMessage([name, value]);
}

function welcome(port) {
  ports.add(port);
  if (source.readyState === EventSource.CLOSED) begin(); // reloading a tab reconnects
  port.postMessage(said.last);
  if (said.last[0] !== "open") return;
  if (said.state) port.postMessage(["state", said.state]);
  for (const dots of said.dots.values()) port.postMessage(["dots", dots]);
  for (const name of ["events", "points"]) if (said[name].length) port.postMessage([name, said[name]]);
}

begin();
self.onconnect = (e) => {
  const port = e.ports[0];
  port.onmessage = (m) => { if (m.data === "bye") ports.delete(port); else welcome(port); };
  welcome(port);
};
