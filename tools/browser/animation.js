// animation runs in a trace's page, and returns its timeline as an SVG image that plays by itself.
// It uses only CSS animations, because an img element runs no scripts.
function animation() {
  const width = 1000, em = 19, top = 52, pace = 1, rows = view.rows, total = rows.length * pace + 3;
  const { svg, x, left, bottom, labels } = drawTimeline(view, { width: width - 16, em, laneHeight: 52 });
  const height = top + Number(svg.getAttribute("height")) + 44, percent = (time) => `${(100 * time / total).toFixed(2)}%`;
  const image = shape(null, "svg", { viewBox: `0 0 ${width} ${height}`, "font-family": "Helvetica, Arial, sans-serif", "font-size": em, role: "img" });
  shape(image, "title", {}, rows.map(describe).join(". "));
  shape(image, "rect", { width, height, rx: 12, fill: "#fff" });
  shape(image, "rect", { width, height: top - 8, rx: 12, fill: color.ink });
  svg.setAttribute("y", top);
  image.append(svg);

  const rules = [];
  const animate = (e, frames, timing = "step-end") => {
    e.id = `a${rules.length}`;
    rules.push(`#${e.id}{animation:${e.id} ${total}s ${timing} infinite}@keyframes ${e.id}{${frames}}`);
  };
  const veil = shape(null, "rect", { x: width, width, height: bottom, fill: "#fff", opacity: 0.93 });
  svg.insertBefore(veil, labels);
  const edge = (px) => `{transform:translateX(${Math.round(px - width)}px)}`;
  const stops = rows.map((e, n) => `${percent((n + 0.3) * pace)},${percent((n + 1) * pace)}${edge(x(e) + em / 2)}`);
  animate(veil, `0%${edge(left)}${stops.join("")}${percent(total - 2.7)},100%${edge(width)}`, "linear");
  for (const label of labels.children) {
    const n = rows.findIndex((e) => x(e) >= label.dataset.x - 1);
    animate(label, `0%{opacity:0}${percent((n + 0.3) * pace)}{opacity:1}`);
  }
  rows.forEach((e, n) => {
    const last = n === rows.length - 1, text = `${seconds(e.at)} · ${describe(e)}`.slice(0, 95);
    const caption = shape(image, "text", { x: 18, y: 29, fill: "#fff", "font-weight": "bold", opacity: Number(last) }, text);
    animate(caption, `0%{opacity:0}${percent(n * pace)}{opacity:1}${percent(last ? total : (n + 1) * pace)}{opacity:0}`);
  });
  [["activation", color.paleGreen, color.green], ["lease", color.yellow, color.amber]].forEach(([name, fill, stroke], n) => {
    shape(image, "rect", { x: 390 + n * 150, y: height - 30, width: 24, height: 14, rx: 3, fill, stroke });
    shape(image, "text", { x: 422 + n * 150, y: height - 17, fill: color.gray, "font-size": 16 }, name);
  });
  shape(image, "style", {}, `@media (prefers-reduced-motion:no-preference){${rules.join("")}}`);
  return `${new XMLSerializer().serializeToString(image).replace(/(\.\d\d)\d{3,}/g, "$1")}\n`;
}
