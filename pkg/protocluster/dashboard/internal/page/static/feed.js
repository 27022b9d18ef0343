// Subscribes to the event stream. Browsers allow six connections per site and each stream holds
// one, so a seventh tab would hang. Where shared workers are available, all tabs share one stream.
export function follow(emit) {
  if (typeof SharedWorker === "undefined") {
    stream(emit);
    return;
  }
  const worker = new SharedWorker("stream.js", { type: "module" }), { port } = worker;
  worker.onerror = () => stream(emit); // older browsers do not support module workers
  port.onmessage = (e) => emit(...e.data);
  addEventListener("pagehide", () => port.postMessage("bye"));
  addEventListener("pageshow", (e) => { if (e.persisted) port.postMessage("again"); });
}

// Opens an event stream, and calls emit with "open", "error" or the name of each event.
export function stream(emit) {
  const source = new EventSource("events");
  source.addEventListener("open", () => emit("open"));
  source.addEventListener("error", () => emit("error", source.readyState === EventSource.CLOSED));
  for (const name of ["state", "dots", "events", "points"]) source.addEventListener(name, (e) => emit(name, JSON.parse(e.data)));
  return source;
}
