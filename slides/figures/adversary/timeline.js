// The picture of a run. Time spans the whole width of the image, so that the editor's tracks line up with it.
// The names of the lanes are drawn outside it.
"use strict";

// newCanvas clears svg. The canvas takes x as a time, and y in ems. Lanes maps each node to its y.
function newCanvas(svg, height, lanes) {
  const em = parseFloat(getComputedStyle(svg).fontSize), scale = svg.getBoundingClientRect().width / runLength;
  svg.replaceChildren();
  svg.style.height = `${height}em`;
  function add(name, attributes, text = "") {
    const e = document.createElementNS(svg.namespaceURI, name);
    for (const [key, value] of Object.entries(attributes)) e.setAttribute(key, value);
    e.textContent = text;
    return svg.appendChild(e);
  }
  const text = (style, time, y, words) => add("text", { class: style, x: time * scale, y: y * em }, words);
  return {
    lanes, text,
    box: (style, span, top, bottom) =>
      add("rect", { class: style, x: span.from * scale, y: top * em, width: Math.max(2, length(span) * scale), height: (bottom - top) * em, rx: 3 }),
    line: (style, from, y1, until, y2) => add("path", { class: style, d: `M${from * scale} ${y1 * em}L${until * scale} ${y2 * em}` }),
    // tip draws a small shape at the end of a line, turned in the line's direction.
    tip(style, d, from, y1, until, y2) {
      const angle = Math.atan2((y2 - y1) * em, (until - from) * scale) * 180 / Math.PI;
      add("path", { class: style, d, transform: `translate(${until * scale} ${y2 * em}) rotate(${angle})` });
    },
    // caption writes the first of the choices that fits in span.
    caption(style, span, y, ...choices) {
      for (const words of choices) {
        const e = text(style, (span.from + span.until) / 2, y, words);
        if (e.getComputedTextLength() + 4 < length(span) * scale) return;
        e.remove();
      }
    },
  };
}

const halfBar = 0.9;

function drawRun(svg, level, run) {
  const c = newCanvas(svg, 16.4, { n1: 2.6, registry: 8.8, n2: 13.4 });
  for (let time = 0; time <= runLength; time += second) {
    c.line("grid", time, 1.7, time, 14.8);
    if (time % (5 * second) === 0) c.text("quiet", time, 15.6, seconds(time));
  }
  drawLanes(c, level, run);
  if (length(run.silence) > second + latency) {
    const y = c.lanes.registry, silence = roughly(length(run.silence));
    c.box("silence", run.silence, y - halfBar, y + halfBar);
    c.caption("", run.silence, y, `${silence} of silence${run.replaced ? ": gives up" : ""}`, `${silence} silent`, silence);
  }
  run.faults.forEach((f, n) => drawFault(c, f, n));
  run.messages.forEach((m) => drawMessage(c, m));
  labelMessages(c, run);
}

// drawSummary draws only who serves when.
const drawSummary = (svg, level, run) => drawLanes(newCanvas(svg, 4.4, { n1: 1.2, n2: 3.4 }), level, run);

function drawLanes(c, level, run) {
  const words = { serving: "serving", paused: "paused", stopped: "told to stop", standby: "standing by", lapsed: levels[level].lapse };
  for (const [node, y] of Object.entries(c.lanes)) {
    c.box("lane", { from: 0, until: runLength }, y - halfBar, y + halfBar);
    c.text(`name ${node}`, 0, y, node);
    for (const phase of run[node] ?? []) {
      c.box(`phase ${phase.status}`, phase, y - halfBar, y + halfBar);
      c.caption(phase.status === "serving" ? "inverse" : "quiet", widestPart(phase, run.overlaps), y, words[phase.status]);
    }
  }
  for (const overlap of run.overlaps) {
    c.box("overlap between", overlap, c.lanes.n1, c.lanes.n2);
    for (const y of [c.lanes.n1, c.lanes.n2]) c.box("overlap", overlap, y - halfBar, y + halfBar);
  }
  const [first] = run.overlaps;
  if (first) c.text("alarm", Math.min((first.from + first.until) / 2, runLength * 0.9), 0.7, "both serve");
}

// widestPart returns the longest part of a phase that no overlap covers.
function widestPart(phase, overlaps) {
  const inside = overlaps.filter((o) => phase.from <= o.from && o.until <= phase.until);
  const parts = [phase.from, ...inside.map((o) => o.until)].map((from, n) => ({ from, until: inside[n]?.from ?? phase.until }));
  return parts.sort((a, b) => length(b) - length(a))[0];
}

// drawFault shades the lane or link that a fault affects. A mouse can drag it, like its bar in the editor.
function drawFault(c, f, n) {
  const ys = nodesOf(f).map((node) => c.lanes[node]), inset = f.peer ? halfBar + 0.2 : -halfBar - 0.1;
  const top = Math.min(...ys) + inset, bottom = Math.max(...ys) - inset;
  Object.assign(c.box(`fault ${f.kind}`, f, top, bottom).dataset, { fault: n, drag: "from until" });
  for (const end of ["from", "until"]) Object.assign(c.line("edge", f[end], top, f[end], bottom).dataset, { fault: n, drag: end });
}

function drawMessage(c, m) {
  const down = Math.sign(c.lanes[m.to] - c.lanes[m.from]), y1 = c.lanes[m.from] + down * halfBar, y2 = c.lanes[m.to] - down * halfBar;
  const took = m.lost ? latency : m.arrives - m.sent, part = Math.min(m.lost ? 0.45 : 1, (runLength - m.sent) / took);
  const path = [m.sent, y1, m.sent + took * part, y1 + (y2 - y1) * part], style = `message ${m.verb}`;
  c.line(m.ignored ? `${style} dashed` : style, ...path);
  if (m.lost) c.tip(`${style} lost`, "M-3.5 -3.5l7 7m0 -7l-7 7", ...path);
  if (part < 1) return;
  if (m.handled === m.arrives) return c.tip(style, "M-5 -2.5L0 0L-5 2.5", ...path);
  const y = y2 - down * 0.5, wait = [m.arrives, y, m.handled ?? runLength, y]; // for a paused node
  c.line(`${style} dashed`, ...wait);
  c.tip(style, "M-5 -3L0 0L-5 3", ...wait);
}

// labelMessages names the messages that decide a run, and adds a key for the routine ones.
function labelMessages(c, run) {
  const label = (m, time, y, words) => c.text(`label ${m.verb} ${m.lost || time > runLength * 0.75 ? "before" : "after"}`, time, y, words);
  for (const [verb, y] of [["stop", c.lanes.registry - 1.8], ["start", c.lanes.registry + 2.2]]) {
    const sent = run.messages.filter((m) => m.verb === verb), delivered = sent.find((m) => !m.lost);
    if (sent[0]?.lost) label(sent[0], sent[0].sent, y, `${verb} is lost`);
    if (!delivered) continue;
    const waits = delivered.arrives < (delivered.handled ?? runLength); // for a paused node
    label(delivered, delivered.sent + latency, y, waits ? `${verb} waits` : verb);
  }
  const late = run.messages.findLast((m) => m.verb === "ok" && m.handled > m.sent + latency);
  if (late) label(late, late.handled, c.lanes.n1 + 1.7, late.ignored ? "ok ignored" : "late ok");
  if (run.overlaps.length) return; // The overlap's label takes the key's place.
  c.text("key heartbeat", 0, 0.7, "↓ heartbeat");
  c.text("key ok", 0, 0.7, "↑ ok").setAttribute("dx", "6.5em");
}
