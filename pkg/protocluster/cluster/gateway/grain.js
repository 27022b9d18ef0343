// A client for the HTTP gateway. By default, it calls the handler that served this file.
const home = new URL(".", import.meta.url).href;

// The gateway sends a blank line every 5 seconds, so a longer silence means that it is gone.
const silenceTimeout = 15000;

// The longest pause that a response can ask for, in milliseconds.
const maxPause = 30000;

// The codes for an HTTP error that a proxy sent, from the Connect protocol. Unlike that protocol,
// this module treats 413 as resource_exhausted, and every status from 500 up as unavailable.
const proxyCodes = {
  400: "internal", 401: "unauthenticated", 403: "permission_denied", 404: "unimplemented", 413: "resource_exhausted", 429: "unavailable",
};
const codes = new Set(`canceled unknown invalid_argument deadline_exceeded not_found already_exists permission_denied resource_exhausted
  failed_precondition aborted out_of_range unimplemented internal unavailable data_loss unauthenticated`.split(/\s+/));

// The errors for requests that were too large, which no retry can fix.
const tooLarge = new WeakSet();

// A GrainError is a failed call. notExecuted is true if the method certainly did not run.
export class GrainError extends Error {
  constructor({ code = "unknown", message = code, details = [] }, outcome) {
    super(message);
    Object.assign(this, { name: "GrainError", code, details, notExecuted: outcome === "not-executed" });
  }
}

// call calls a unary method, such as "shop.Cart/Add", and returns its reply. It never retries,
// but a browser may resend a request whose connection breaks, so each call has an idempotency key.
//
// The options are server (a base URL), autoKey (false to add no key if headers has none) and
// those of fetch, such as headers and signal. headers may also be a function, possibly async, that
// returns the headers.
export async function call(method, identity, request = {}, { server = home, autoKey = true, ...init } = {}) {
  const message = prepare(server, method, identity, request, init);
  if (autoKey && !message.headers.has("Idempotency-Key")) message.headers.set("Idempotency-Key", newKey());
  try {
    return await (await send(message, init.headers)).json();
  } catch (error) {
    throw init.signal?.aborted ? error : asGrainError(error);
  }
}

// watch yields the messages of a streaming method until the grain closes the stream. It calls
// the method again if the grain fails over or the connection is lost, and throws other errors.
//
// request is an object or, to continue where the stream stopped, a function that builds the
// request from the last message (undefined at first). The options are servers (base URLs to try
// in turn), onRetry (called with the error before each retry) and those of fetch. If headers is a
// function, it is called for each attempt, so that it can renew credentials.
export async function* watch(method, identity, request = {}, { servers = [home], onRetry, ...init } = {}) {
  const hasCursor = typeof request === "function";
  for (let attempt = 0, failures = 0, unknowns = 0, last; ; attempt++) {
    const stop = new AbortController();
    const signal = init.signal ? AbortSignal.any([init.signal, stop.signal]) : stop.signal;
    const message = prepare(servers[attempt % servers.length], method, identity, hasCursor ? request(last) : request, { ...init, signal });
    if (!hasCursor) message.headers.set("Grain-Resume", "true");
    const pause = { atLeast: 0, within: 0 }; // what the server asks for before the next attempt, in milliseconds
    try {
      for await (const line of lines(message, init.headers, stop, pause)) {
        if (line.error && !line.metadata?.["Grain-Leaving"]) pause.within /= 4; // only some grains have moved
        if (line.error) throw new GrainError(line.error, line.metadata?.["Grain-Outcome"]?.[0]);
        if (!("result" in line)) return;
        failures = unknowns = 0;
        yield (last = line.result);
      }
    } catch (cause) {
      init.signal?.throwIfAborted();
      const error = asGrainError(cause);
      if (tooLarge.has(error)) throw error;
      // "unknown" is either a reply that was lost in a failover or the grain's own error.
      const temporary = ["unavailable", "canceled", "deadline_exceeded", "resource_exhausted"].includes(error.code);
      if (!temporary && (error.code !== "unknown" || unknowns++ >= 3)) throw error;
      onRetry?.(error);
    } finally {
      stop.abort();
    }
    const backoff = Math.min(100 * 2 ** failures++, 3000) * (0.5 + Math.random() / 2);
    await sleep(Math.max(backoff, pause.atLeast + Math.random() * pause.within), init.signal);
  }
}

// sleep returns early if signal is aborted.
function sleep(ms, signal) {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", done);
      resolve();
    };
    const timer = setTimeout(done, signal?.aborted ? 0 : ms);
    signal?.addEventListener("abort", done);
  });
}

// readPause fills in pause from the response to a stream. When a member stops, all of its viewers
// reconnect, so it asks each to choose a random time in a period that grows with their number.
function readPause({ ok, headers }, pause) {
  const bounded = (ms) => Math.min(Math.max(ms, 0), maxPause) || 0;
  pause.atLeast = ok ? 0 : bounded(1000 * headers.get("Retry-After"));
  pause.within = ok ? bounded(headers.get("Grain-Reconnect-Within-Ms") ?? 1000) : pause.atLeast;
}

function prepare(server, method, identity, request, init) {
  const headers = new Headers(isDeferred(init.headers) ? {} : init.headers);
  headers.set("Content-Type", "application/json");
  identity = String(identity ?? "");
  if (/^[!-~]*$/.test(identity)) headers.set("Grain-Identity", identity);
  else headers.set("Grain-Identity-Bin", btoa(String.fromCharCode(...new TextEncoder().encode(identity))));
  const url = `${server.replace(/\/$/, "")}/${method.replace(/^\//, "")}`;
  return new Request(url, { ...init, method: "POST", headers, body: JSON.stringify(request) });
}

// newKey returns a random key. Its prefix tells the gateway that the page did not choose it.
// crypto.randomUUID is missing on pages that are served without TLS.
function newKey() {
  return "grain.js-" + crypto.getRandomValues(new Uint32Array(4)).join("-");
}

// isDeferred reports whether headers is a function or a promise, which fetch would silently ignore.
function isDeferred(headers) {
  return typeof headers === "function" || typeof headers?.then === "function";
}

// addDeferred waits for deferred headers and adds them to message. They can replace a generated
// key, but no other header that this module sets.
async function addDeferred(message, headers) {
  try {
    message.signal.throwIfAborted();
    const added = await new Promise((resolve, reject) => {
      message.signal.addEventListener("abort", () => reject(message.signal.reason));
      Promise.resolve(typeof headers === "function" ? headers() : headers).then(resolve, reject);
    });
    for (const [name, value] of new Headers(added)) {
      if (name === "idempotency-key" || !message.headers.has(name)) message.headers.set(name, value);
    }
  } catch (error) {
    if (error instanceof GrainError) throw error;
    throw new GrainError({ code: "unavailable", message: `cannot get the headers: ${error?.message ?? error}` }, "not-executed");
  }
}

async function send(message, headers, pause) {
  if (isDeferred(headers)) await addDeferred(message, headers);
  const response = await fetch(message);
  if (pause) readPause(response, pause);
  if (response.ok) return response;
  const body = await response.json().catch(() => null); // a proxy's error is not in our format
  const code = proxyCodes[response.status] ?? (response.status >= 500 ? "unavailable" : "unknown");
  const fallback = { code, message: `HTTP ${response.status} from ${message.url}` };
  const error = new GrainError(codes.has(body?.code) ? body : fallback, response.headers.get("Grain-Outcome"));
  if (response.status === 413 || (error.notExecuted && error.code === "resource_exhausted")) tooLarge.add(error);
  throw error;
}

// lines yields the JSON lines of a response, and throws when the response ends or goes silent.
async function* lines(message, headers, stop, pause) {
  const timed = (promise) => {
    const timer = setTimeout(() => stop.abort(new Error("the gateway stopped responding")), silenceTimeout);
    return promise.finally(() => clearTimeout(timer));
  };
  const reader = (await timed(send(message, headers, pause))).body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ; ) {
    const { done, value } = await timed(reader.read());
    if (done) throw new Error("the connection closed before the stream ended");
    const complete = (rest + value).split("\n");
    rest = complete.pop();
    for (const line of complete) if (line) yield JSON.parse(line);
  }
}

function asGrainError(error) {
  return error instanceof GrainError ? error : new GrainError({ code: "unavailable", message: error.message });
}
