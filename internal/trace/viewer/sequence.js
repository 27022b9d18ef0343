// The sequence diagram shows one step per row, with a column for each lane. Only the rows on the
// screen exist in the document. Vertical positions are in rows, and horizontal ones in lanes.

// element appends an HTML element to parent. All text from a trace enters the page here or in shape.
function element(parent, name, className = "", text = "", style = {}) {
  const e = Object.assign(document.createElement(name), { className, textContent: text });
  for (const [key, value] of Object.entries(style)) e.style.setProperty(`--${key}`, value);
  parent.append(e);
  return e;
}

// drawRows fills parent with the rows from first to last, and the bars that cross them.
// If stepping is set, the rows after the current one are dimmed.
function drawRows(parent, view, first, last, current, stepping) {
  const { rows, run } = view, column = new Map(run.lanes.map((lane, n) => [lane, n + 0.5]));
  const rowOf = (i) => {
    const n = search(rows, (e) => e.i >= i);
    return rows[n]?.i === i ? n + 0.5 : n;
  };
  const em = rem(), gutter = parseFloat(getComputedStyle(parent).getPropertyValue("--gutter")) * em;
  const laneWidth = (parent.clientWidth - gutter) / column.size, measure = measurer();
  parent.replaceChildren();
  for (const [lane, x] of column) element(parent, "i", run.external.has(lane) ? "lifeline external" : "lifeline", "", { x });
  const visible = view.spans.filter((s) => s.from <= rows[last].i && s.to >= rows[first].i).slice(-500);
  for (const s of visible.filter((s) => column.has(s.lane) || s.type === "outage")) {
    const from = Math.max(first - 1, rowOf(s.from)), to = Math.min(last + 2, rowOf(s.to));
    const classes = ["bar", s.type, s.unleased && "unleased", s.killed && "killed", !column.has(s.lane) && "wide"];
    const x = column.get(s.lane) ?? 0, peer = column.get(s.peer) ?? x;
    const place = { x: Math.min(x, peer), lanes: Math.abs(peer - x), y: from, rows: to - from, track: s.track ?? 0 };
    element(parent, "i", classes.filter(Boolean).join(" "), "", place).title = s.text;
  }
  for (let n = first; n <= last; n++) {
    const e = rows[n], row = element(parent, "div", "row", "", { y: n });
    Object.assign(row, { id: `row-${n}`, role: "option", title: describe(e), ariaLabel: describe(e), ariaSelected: n === current });
    Object.assign(row, { ariaPosInSet: n + 1, ariaSetSize: rows.length });
    Object.assign(row.dataset, { row: n, kind: e.kind ?? "note" });
    const classes = {
      future: stepping && n > current, lost: e.lost, error: e.failed, repeated: e.step, differs: e === run.differs,
      paired: e.call && e.call === rows[current].call,
    };
    for (const [name, on] of Object.entries(classes)) row.classList.toggle(name, !!on);
    if (e === run.differs) element(row, "b", "tag", "first difference");
    if (e.number) element(row, "b", "number", e.number);
    element(row, "time", "", run.timed ? seconds(e.at) : n + 1);
    const x = column.get(e.lane), to = column.get(e.to);
    if (x === undefined) {
      element(row, "p", "banner", e.text);
      continue;
    }
    let start = x;
    if (e.kind === "message" && to !== x) {
      // An arrow whose receiver is unknown ends well before the next lane.
      const target = to ?? (x > 1 ? x - 0.4 : x + 0.4), end = e.lost && to ? target - Math.sign(target - x) * 0.3 : target;
      element(row, "i", end > x ? "arrow" : "arrow left", "", { x: Math.min(x, end), lanes: Math.abs(end - x) });
      start = Math.min(x, end);
    } else if (!["partition", "delay"].includes(e.kind)) { // a partition or a delay has a band instead
      element(row, "i", "dot", "", { x });
    }
    // Text that would run off the right edge moves left: along its arrow, or to the other side of its lane.
    const suffix = e.identity && run.identities.length > 1 && !`${e.lane} ${e.text}`.includes(e.identity) ? ` ${e.identity}` : "";
    const weight = e.step || e.lost || (e.kind && !["message", "view", "stop"].includes(e.kind)) ? "bold" : "normal";
    const length = measure(label(e), em * (e.kind === "message" ? 0.93 : 1), weight) + measure(suffix, em * 0.83, weight);
    const excess = start + (length + em * (0.8 * view.tracks(e.lane) + 0.8)) / laneWidth - column.size;
    const flip = e.kind !== "message" && excess > 0 && x > column.size / 2;
    if (e.kind === "message" && excess > 0) start = Math.max(0, start - excess);
    const text = element(row, "p", flip ? "text flip" : "text", label(e), { x: start, shift: view.tracks(e.lane) });
    if (suffix) element(text, "small", "", suffix);
  }
}
