// The timeline shows the whole run from left to right, with a row for each lane. It is an SVG image
// that needs no style sheet, so that it can be exported.
const lightColors = {
  ink: "#12263a", gray: "#62748a", line: "#d5dde6", blue: "#007d9c", red: "#c62852", paleRed: "#fdecf0",
  green: "#17794f", paleGreen: "#c9ecd9", yellow: "#fddd00", amber: "#946800", purple: "#6f42c1",
  orange: "#b84a00", paleOrange: "#ffeedd", paleSlate: "#eef1f6", paper: "#fff",
};
const darkColors = {
  ink: "#dbe4ee", gray: "#98a9bc", line: "#304153", blue: "#62cdec", red: "#ff8fa8", paleRed: "#3a1f2b",
  green: "#70d6a3", paleGreen: "#1b4635", yellow: "#c9ad1c", amber: "#f0cb6a", purple: "#c7abff",
  orange: "#ffab70", paleOrange: "#3d2a1a", paleSlate: "#1e2b39", paper: "#111a24",
};
let color = lightColors;

const lookAhead = 1.12; // the timeline extends past the last step, to show what holds there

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
// The steps in the account of a failure get extra room.
function scaleOf({ steps, run }, brief) {
  const start = Math.min(steps[0].at, 0), end = steps.at(-1).at * lookAhead;
  const share = end <= start ? 0 : steps.length > 40 && !run.trace.schedule ? (run.account.length ? 0.55 : 0.8) : brief ? 0.08 : 0.18;
  const extra = steps.length / (share > 0.5 ? 9 : 14), roomy = (e) => e?.number || (e?.kind === "failure" && run.account.length);
  const places = [0.5];
  steps.forEach((e, n) => places.push(places[n] + (roomy(e) || roomy(steps[n + 1]) ? Math.max(1, extra) : 1)));
  return (at, i) => {
    const n = search(steps, (e) => (i === undefined ? e.at >= at : e.i >= i));
    const between = steps[n]?.i === i || !steps[n] || !n ? 0 : (steps[n].at - at) / (steps[n].at - steps[n - 1].at || 1);
    const place = places[n] - between * (places[n] - (places[n - 1] ?? 0));
    return share * Math.min(1, (at - start) / (end - start || 1)) + (1 - share) * place / (places.at(-1) + 0.5);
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

// drawTimeline returns the image, and a function that returns the x coordinate of a step. All sizes
// are multiples of the font size em. If brief is set, the labels of messages omit their fields, and notes have no dots.
function drawTimeline(view, { width, em, laneHeight, brief }) {
  const { lanes, steps, timed, differs, external } = view.run, scale = scaleOf(view, brief), measure = measurer();
  const names = lanes.map((lane) => (lane.length > 14 ? `${lane.slice(0, 13)}…` : laneName(lane)));
  const left = em * 1.5 + Math.max(em * 2.7, ...names.map((name) => measure(name, em, "bold"))), right = width - em * 0.6;
  const messages = view.steps.filter((e) => e.kind === "message" && lanes.includes(e.lane));
  const marked = (e) => e.step || e.number || external.has(e.to) || external.has(e.lane);
  const labeled = messages.length <= 24 && /^(client|caller)/.test(lanes[0])
    ? view.steps.filter((e) => messages.includes(e) || (!e.kind && e.call && !e.failed && e.lane === lanes[0])) // includes calls that wait
    : messages.filter((e) => view.run.trace.external && marked(e));
  const margin = em * (labeled.length ? Math.max(0.8, 1.7 - laneHeight / em / 2) : 0.2);
  const top = margin, bottom = top + lanes.length * laneHeight + margin, height = bottom + em * 1.4;
  const xAt = (at, i) => left + (right - left) * scale(at, i), x = (e) => xAt(e.at, e.i);
  const row = new Map(lanes.map((lane, n) => [lane, n])), y = (lane) => top + (row.get(lane) + 0.5) * laneHeight;
  const svg = shape(null, "svg", { width, height, viewBox: `0 0 ${width} ${height}`, "font-size": em, fill: color.ink, role: "img" });
  shape(svg, "title", {}, "Timeline of the run");
  const [axes, bars, arrows, labels] = [0, 1, 2, 3].map(() => shape(svg, "g", {}));
  // Labels are written in order of importance. Each one records in data-x where its step is.
  const write = newLabels(labels, width), axis = [height - em * 0.65];
  const halo = { stroke: color.paper, "stroke-width": em / 4, "paint-order": "stroke", "stroke-linejoin": "round" };

  lanes.forEach((lane, n) => {
    const outside = external.has(lane), band = { x: 0, y: y(lane) - laneHeight / 2, width, height: laneHeight + (n === lanes.length - 1 ? margin : 0) };
    if (outside) shape(axes, "rect", { ...band, fill: color.paleSlate });
    shape(axes, "path", { d: `M${left} ${y(lane)}H${right}`, stroke: color.line, "stroke-width": 2, ...(outside && { "stroke-dasharray": "6 4" }) });
    shape(axes, "text", { x: left - em * 0.7, y: y(lane), "text-anchor": "end", "dominant-baseline": "central", "font-weight": "bold" }, names[n]);
  });
  const failure = steps.find((e) => e.kind === "failure"), bold = { "font-weight": "bold", "font-size": em * 0.85 };
  for (const [e, stroke] of [[differs, color.purple], [failure, color.red]]) {
    if (e) shape(labels, "path", { d: `M${x(e)} 0V${bottom}`, stroke, "stroke-width": 2, "stroke-dasharray": "5 3" });
  }
  for (const e of view.steps.filter((e) => e.number)) {
    const fill = e.step ? color.orange : color.ink, number = write([` ${e.number} `], x(e), axis, width, { "text-anchor": "middle", ...bold, fill: color.paper });
    shape(axes, "path", { d: `M${x(e)} ${top}V${bottom}`, stroke: fill, "stroke-dasharray": "1 3" });
    number?.before(shape(null, "circle", { cx: x(e), cy: axis[0], r: em * 0.6, fill }));
  }
  if (failure) write(["fails"], Math.min(x(failure), width - em * 1.3), axis, width, { "text-anchor": "middle", ...bold, fill: color.red });
  let free = 0, previous;
  for (const e of timed ? view.steps : []) {
    const text = `${(e.at / 1e9).toFixed(2)}s`;
    if (x(e) < free || text === previous || !write([text], x(e), axis, width, { "text-anchor": "middle", "font-size": em * 0.8, fill: color.gray })) continue;
    shape(axes, "path", { d: `M${x(e)} ${bottom}v${em / 5}`, stroke: color.gray });
    axes.append(labels.lastChild);
    [free, previous] = [x(e) + em * 6, text];
  }

  const thick = Math.min(laneHeight * 0.62, em * 1.5), order = ["partition", "delay", "lease", "activation", "outage", "overlap"];
  const outages = view.spans.filter((s) => s.type === "outage");
  const covered = new Set(view.spans.map((s) => s.of)), captions = [];
  for (const s of order.flatMap((type) => view.spans.filter((s) => s.type === type))) {
    const from = x(steps[s.from]), to = s.to < Infinity ? x(steps[s.to]) : right;
    const box = (py, h, more) => shape(bars, "rect", { x: from, y: py, width: Math.max(2, to - from), height: h, rx: em / 6, ...more });
    if (s.peer !== undefined) { // a band between the two lanes, which need not end at a step
      const py = Math.min(y(s.lane), y(s.peer)) + thick / 2 + 2, h = Math.max(4, Math.abs(y(s.lane) - y(s.peer)) - thick - 4);
      const end = s.to < Infinity ? xAt(s.until) : right, [fill, stroke] = s.type === "delay" ? [color.yellow, color.amber] : [color.red, color.red];
      box(py, h, { width: Math.max(2, end - from), fill, "fill-opacity": s.type === "delay" ? 0.25 : 0.12, stroke, "stroke-opacity": 0.35 });
      captions.push([[s.type], from + em * 0.25, [py + h / 2], Math.max(end, from + em * 5), { "data-x": from, fill: stroke, ...bold, ...halo }]);
    } else if (s.type === "outage") {
      const [py, h] = row.has(s.lane) ? [y(s.lane) - laneHeight / 2 + 1, laneHeight - 2] : [top, bottom - top];
      box(py, h, { fill: color.gray, "fill-opacity": 0.16 });
      labels.prepend(shape(null, "path", { d: `M${from} ${py}v${h}`, "data-x": from, stroke: color.red, "stroke-width": em / 5 }));
      box(py, 1.5, { fill: color.red });
      const ys = row.has(s.lane) ? [y(s.lane)] : lanes.map((lane) => y(lane) - laneHeight / 2 + em * 0.4);
      const overlaps = view.spans.filter((o) => o.type === "overlap" && o.lane === s.lane && o.to > s.from);
      const limit = Math.min(Math.max(to, from + em * 6.4), ...overlaps.map((o) => x(steps[o.from]))); // an overlap's label matters more
      write([s.text, s.text.replace(/ from .*/, "")], from + em * 0.25, ys, limit, { "data-x": from, fill: color.red, ...bold, ...halo });
    } else if (row.has(s.lane) && s.type === "lease") {
      box(y(s.lane) + thick / 2 + 1, em / 4, { fill: color.yellow, stroke: color.amber, "stroke-width": 0.6 });
    } else if (row.has(s.lane)) {
      const h = thick / view.tracks(s.lane), py = y(s.lane) - thick / 2 + s.track * h, twice = s.type === "overlap";
      const fill = twice ? color.red : s.unleased || s.killed ? color.paper : color.paleGreen;
      box(py, h, twice ? { fill } : {
        fill, stroke: s.unleased ? color.gray : color.green,
        "stroke-dasharray": s.unleased || s.killed ? "4 3" : "none",
      });
      const text = twice ? "active twice" : s.unleased ? "lease expired" : s.first || covered.has(s) && !s.identity ? "" : s.text;
      const fault = twice ? undefined : outages.find((o) => o.lane === s.lane && o.to > s.from && o.from < s.to), faultX = fault && x(steps[fault.from]);
      const start = faultX <= from ? Math.max(from, faultX + measure(fault.text, em * 0.85, "bold") + em * 0.6) : from, end = faultX > from ? faultX : to;
      const style = { "data-x": start, "font-size": em * 0.8, fill: twice ? color.paper : color.ink, ...halo, stroke: fill };
      if (text && h > em * 0.8) captions[twice ? "unshift" : "push"]([twice ? [text, "twice"] : [text], start + em * 0.3, [py + h / 2], end, style]);
    }
  }
  for (const caption of captions) write(...caption);

  // All arrows of one color share a path, which keeps a long run fast.
  const few = messages.length <= 30;
  const paths = { sent: "", lost: "", marked: "", repeated: "", errors: "", crosses: "", notes: "" };
  const inset = !few ? 0 : view.spans.length ? thick / 2 : em * 0.45;
  for (const e of messages.filter((e) => e.to !== e.lane)) {
    const clear = few || marked(e), tip = em / (clear ? 3.5 : 6);
    const path = e.lost || e.failed ? (clear ? "errors" : "lost") : e.step ? "repeated" : clear ? "marked" : "sent";
    const x1 = e.took > (few ? 1e8 : 0) ? Math.min(x(e), xAt(e.at - e.took)) : x(e), y1 = y(e.lane), x2 = x(e);
    const target = row.has(e.to) ? y(e.to) : y1 - laneHeight * (e.lost ? 1 : 0.6), down = Math.sign(target - y1);
    const y2 = target - down * (e.lost ? laneHeight * 0.45 : inset);
    paths[path] += `M${x1} ${y1 + down * inset}L${x2} ${y2}`;
    if (e.lost) paths.crosses += `M${x2 - tip} ${y2 - tip}l${2 * tip} ${2 * tip}m0 ${-2 * tip}l${-2 * tip} ${2 * tip}`;
    else if (clear) paths[path] += `m${-tip} ${-down * tip * 1.5}l${tip} ${down * tip * 1.5}l${tip} ${-down * tip * 1.5}`;
  }
  for (const e of view.steps.filter((e) => !brief && (!e.kind || e.to === e.lane) && row.has(e.lane))) paths.notes += `M${x(e)} ${y(e.lane)}h0`;
  for (const [d, stroke, thickness, opacity] of [
    [paths.sent, color.blue, 1, 0.3], [paths.lost, color.red, 1, 0.3], [paths.marked, color.blue, em / 10, 1],
    [paths.errors, color.red, em / 10, 1], [paths.repeated, color.orange, em / 5, 1],
    [paths.crosses, color.red, few ? em * 0.15 : 1.5, 1], [paths.notes, color.ink, em / 2.5, 1],
  ]) {
    if (d) shape(arrows, "path", { d, fill: "none", "stroke-linecap": "round", stroke, "stroke-width": thickness, opacity });
  }
  svg.insertBefore(arrows, messages.length <= 100 ? labels : bars);

  // A message's text goes beside the outer lane that it touches, on one of two lines.
  // It leaves room for the labels that follow.
  const outerOf = (e) => [lanes[0], lanes.at(-1)].find((lane) => lane === e.lane || lane === e.to);
  const barred = new Set(view.spans.map((s) => s.lane));
  const written = labeled.filter((e) => outerOf(e) !== undefined && !barred.has(outerOf(e))).slice(0, 100);
  for (const e of [...written.filter(marked), ...written.filter((e) => !marked(e))]) {
    const outer = outerOf(e), side = outer === lanes[0] ? -1 : 1, next = written.filter((other) => other.i > e.i && outerOf(other) === outer)[1];
    const size = em * 0.8, ys = [0, 1].map((line) => y(outer) + side * (line * size * 1.3 + em * 0.15));
    const fill = e.lost || e.failed ? color.red : e.step ? color.orange : color.ink;
    write(brief ? briefly(e) : abbreviations(e), x(e) - em * 0.5, ys, next ? x(next) - em * 0.8 : width, { "data-x": x(e), "font-size": size, fill, ...(e.step && { "font-weight": "bold" }), ...halo });
  }
  return { svg, x, left, bottom, labels };
}
