// Subscribes to the event stream. Browsers allow six connections per site and each stream holds
// one, so a seventh tab would hang. Where shared workers are available, all tabs share one stream.
export function follow(tell) {
  if (typeof SharedWorker === "undefined") {
    stream(tell);
    return;
  }
  const worker = new SharedWorker("stream.js", { type: "module" }), { port } = worker;
  worker.onerror = () => stream(tell); // older browsers do not support module workers
  port.onmessage = (e) => tell(...e.data);
  addEventListener("pagehide", () => port.postMessage("bye"));
  addEventListener("pageshow", (e) => { if (e.persisted) port.postMessage("again"); });
}

// Opens an event stream, and calls emit with "open", "error" or the name of each event.
export function stream(tell) {
  const source = new EventSource("events");
  source.addEventListener("open", () => tell("open"));
  source.addEventListener("error", () => tell("error", source.readyState === EventSource.CLOSED));
  for (const name of ["state", "dots", "events", "points"]) source.addEventListener(name, (e) => tell(name, JSON.parse(e.data)));
  return source;
}
