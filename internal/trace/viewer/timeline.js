// The timeline shows the whole run from left to right, with a row for each lane. It is an SVG image
// that needs no style sheet, so that it can be exported.
const color = {
  ink: "#12263a", gray: "#62748a", line: "#d5dde6", blue: "#007d9c", red: "#c62852", paleRed: "#fdecf0",
  green: "#17794f", paleGreen: "#c9ecd9", yellow: "#fddd00", amber: "#946800", purple: "#6f42c1",
};

const lookAhead = 1.12; // the timeline extends past the last step, to show what holds there
const charWidth = 0.56; // average, relative to the font size

// shape appends an SVG element to parent.
function shape(parent, name, attributes, text = "") {
  const e = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) e.setAttribute(key, value);
  e.textContent = text;
  parent?.append(e);
  return e;
}

// scaleOf returns a function that maps a time, and optionally a step's index, to a position from 0
// to 1. Part of the width is divided by time and the rest by step, so that bursts remain readable.
function scaleOf(view) {
  const steps = view.steps, last = steps.at(-1), start = Math.min(steps[0].at, 0);
  const end = last.at * lookAhead, share = end > start ? (steps.length > 40 ? 0.8 : 0.18) : 0;
  return (at, i) => {
    const n = search(steps, (e) => (i === undefined ? e.at >= at : e.i >= i));
    const between = steps[n]?.i === i || !steps[n] || !n ? 0 : (steps[n].at - at) / (steps[n].at - steps[n - 1].at || 1);
    return share * Math.min(1, (at - start) / (end - start || 1)) + (1 - share) * (n - between + 0.5) / (steps.length + 1);
  };
}

// search returns the index of the first item for which test is true. Test must be monotonic.
function search(items, test) {
  let low = 0;
  for (let high = items.length; low < high;) {
    const middle = (low + high) >> 1;
    if (test(items[middle])) high = middle;
    else low = middle + 1;
  }
  return low;
}

// abbreviations returns ever shorter forms of a message's text: with all its fields, with the first, and with none.
function abbreviations(text) {
  const whole = text.replace(/^(save|load) version /, "$1 v").replace(/^reply [a-z]+ (?=[^{])/, "reply ").replace(/ \w+:null/g, "");
  return [whole, whole.replace(/(\{\S+) .*/, "$1…}"), whole.replace(/ \{.*|(?<!^again): .*/, "")];
}

// drawTimeline returns the image, and a function that returns the x coordinate of a step. All sizes
// are multiples of the font size em.
function drawTimeline(view, { width, em, laneHeight }) {
  const { lanes, steps, timed, differs } = view.run, scale = scaleOf(view);
  const left = em * (1.5 + 0.68 * Math.min(14, Math.max(4, ...lanes.map((lane) => lane.length)))), right = width - em * 0.6;
  const messages = view.steps.filter((e) => e.kind === "message" && lanes.includes(e.lane));
  const labeled = messages.length > 0 && messages.length <= 24 && /^(client|caller)/.test(lanes[0]);
  const margin = em * (labeled ? 0.8 : 0.2), top = margin, bottom = top + lanes.length * laneHeight + margin, height = bottom + em * 1.4;
  const xAt = (at, i) => left + (right - left) * scale(at, i), x = (e) => xAt(e.at, e.i);
  const row = new Map(lanes.map((lane, n) => [lane, n])), y = (lane) => top + (row.get(lane) + 0.5) * laneHeight;
  const svg = shape(null, "svg", { width, height, viewBox: `0 0 ${width} ${height}`, "font-size": em, fill: color.ink, role: "img" });
  shape(svg, "title", {}, "Timeline of the run");
  const [axes, bars, arrows, labels] = [0, 1, 2, 3].map(() => shape(svg, "g", {}));
  // Each label records in data-x where the step that it belongs to is.
  const write = (text, px, py, room, more) => {
    const fits = Math.floor(room / (charWidth * (more["font-size"] ?? em)));
    if (fits < Math.min(text.length, 6)) return;
    shape(labels, "text", { x: px, y: py, "data-x": px - em / 2, "dominant-baseline": "central", ...more }, text.length > fits ? `${text.slice(0, fits - 1)}…` : text);
  };
  const halo = { stroke: "#fff", "stroke-width": em / 4, "paint-order": "stroke", "stroke-linejoin": "round" };

  for (const lane of lanes) {
    shape(axes, "path", { d: `M${left} ${y(lane)}H${right}`, stroke: color.line, "stroke-width": 2 });
    shape(axes, "text", { x: left - em * 0.7, y: y(lane), "text-anchor": "end", "dominant-baseline": "central", "font-weight": "bold" }, laneName(lane).slice(0, 14));
  }
  let free = 0;
  const failure = steps.find((e) => e.kind === "failure");
  if (failure) write("fails", x(failure), height - em * 0.55, Infinity, { "text-anchor": "middle", "font-weight": "bold", fill: color.red, "font-size": em * 0.85 });
  for (const e of timed ? view.steps : []) {
    if (x(e) < free || x(e) > (failure ? x(failure) - em * 3 : right - em * 1.5)) continue;
    shape(axes, "path", { d: `M${x(e)} ${bottom}v${em / 4}`, stroke: color.gray });
    shape(axes, "text", { x: x(e), y: height - em * 0.25, "text-anchor": "middle", "font-size": em * 0.8, fill: color.gray }, `${(e.at / 1e9).toFixed(2)}s`);
    free = x(e) + em * 6;
  }

  const thick = Math.min(laneHeight * 0.62, em * 1.5), order = ["lease", "activation", "outage", "overlap"];
  const outages = view.spans.filter((s) => s.type === "outage");
  const covered = new Set(view.spans.map((s) => s.of));
  for (const s of order.flatMap((type) => view.spans.filter((s) => s.type === type))) {
    const from = x(steps[s.from]), to = s.to < Infinity ? x(steps[s.to]) : right;
    const box = (py, h, more) => shape(bars, "rect", { x: from, y: py, width: Math.max(2, to - from), height: h, rx: em / 6, ...more });
    if (s.type === "outage") {
      const [py, h] = row.has(s.lane) ? [y(s.lane) - laneHeight / 2 + 1, laneHeight - 2] : [top, bottom - top];
      box(py, h, { fill: color.gray, "fill-opacity": 0.16 });
      shape(labels, "path", { d: `M${from} ${py}v${h}`, "data-x": from, stroke: color.red, "stroke-width": em / 5 });
      box(py, 1.5, { fill: color.red });
      write(s.text, from + em * 0.4, row.has(s.lane) ? y(s.lane) : py + em * 0.3, Math.max(to - from, em * 6), { fill: color.red, "font-weight": "bold", "font-size": em * 0.85, ...halo });
    } else if (row.has(s.lane) && s.type === "lease") {
      box(y(s.lane) + thick / 2 + 1, em / 4, { fill: color.yellow, stroke: color.amber, "stroke-width": 0.6 });
    } else if (row.has(s.lane)) {
      const h = thick / view.tracks(s.lane), py = y(s.lane) - thick / 2 + s.track * h, twice = s.type === "overlap";
      box(py, h, twice ? { fill: color.red } : {
        fill: s.unleased || s.killed ? "#fff" : color.paleGreen, stroke: s.unleased ? color.gray : color.green,
        "stroke-dasharray": s.unleased || s.killed ? "4 3" : "none",
      });
      const text = twice ? "overlap" : s.unleased ? "lease expired" : s.first || covered.has(s) ? "" : s.text;
      const fault = outages.find((o) => o.lane === s.lane && o.to > s.from && o.from < s.to), faultX = fault && x(steps[fault.from]);
      const start = faultX <= from ? Math.max(from, faultX + fault.text.length * em * 0.6) : from, end = faultX > from ? faultX : to;
      if (text && h > em * 0.8) write(text, start + em * 0.3, py + h / 2, end - start - em * 0.3, { "font-size": em * 0.8, fill: twice ? "#fff" : color.ink });
    }
  }

  // All arrows of one color share a path, which keeps a long run fast.
  const few = messages.length <= 30;
  const paths = { sent: "", lost: "", crosses: "", notes: "" }, tip = em / (few ? 3.5 : 6);
  for (const e of messages) {
    const x1 = e.took > (few ? 1e8 : 0) ? Math.min(x(e), xAt(e.at - e.took)) : x(e), y1 = y(e.lane), x2 = x(e);
    const target = row.has(e.to) ? y(e.to) : y1 - laneHeight, down = Math.sign(target - y1);
    const y2 = target - down * (e.lost ? laneHeight * 0.45 : few ? thick / 2 : 0);
    paths[e.lost ? "lost" : "sent"] += `M${x1} ${y1 + (few ? down * thick / 2 : 0)}L${x2} ${y2}`;
    if (e.lost) paths.crosses += `M${x2 - tip} ${y2 - tip}l${2 * tip} ${2 * tip}m0 ${-2 * tip}l${-2 * tip} ${2 * tip}`;
    else if (few) paths.sent += `m${-tip} ${-down * tip * 1.5}l${tip} ${down * tip * 1.5}l${tip} ${-down * tip * 1.5}`;
  }
  for (const e of view.steps.filter((e) => !e.kind && row.has(e.lane))) paths.notes += `M${x(e)} ${y(e.lane)}h0`;
  const pen = { fill: "none", "stroke-width": few ? em / 10 : 1, "stroke-linecap": "round" };
  shape(arrows, "path", { d: paths.sent, ...pen, stroke: color.blue, opacity: few ? 1 : 0.3 });
  shape(arrows, "path", { d: paths.lost, ...pen, stroke: color.red, opacity: few ? 1 : 0.3 });
  shape(arrows, "path", { d: paths.crosses, ...pen, stroke: color.red, "stroke-width": pen["stroke-width"] * 1.5 });
  shape(arrows, "path", { d: paths.notes, ...pen, stroke: color.ink, "stroke-width": em / 2.5 });
  svg.insertBefore(arrows, few ? labels : bars);

  // A message's text goes beside the outer lane that it touches, on the first of two lines with room.
  const lines = new Map();
  for (const e of labeled ? messages.toReversed() : []) {
    const outer = [lanes[0], lanes.at(-1)].find((lane) => lane === e.lane || lane === e.to), side = outer === lanes[0] ? -1 : 1;
    if (outer === undefined) continue;
    const next = lines.get(outer) ?? [width, width], line = next[0] >= next[1] ? 0 : 1, from = x(e) - em * 0.5;
    const size = em * 0.8, room = next[line] - from - em * 0.3, fill = e.lost || / fails: /.test(e.text) ? color.red : color.ink;
    const text = abbreviations(label(e)).find((text, n, all) => text.length <= room / (charWidth * size) || n === all.length - 1);
    write(text, from, y(outer) + side * (line * size * 1.15 + em * 0.15), room, { "data-x": x(e), "font-size": size, fill, ...halo });
    next[line] = from;
    lines.set(outer, next);
  }
  for (const [e, stroke] of [[differs, color.purple], [failure, color.red]]) {
    if (e) shape(labels, "path", { d: `M${x(e)} 0V${bottom}`, stroke, "stroke-width": 2, "stroke-dasharray": "5 3" });
  }
  return { svg, x, left, bottom, labels };
}
