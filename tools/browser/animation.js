// narrate runs in the page of the failover's trace. It rewrites the messages' labels in plain words, and
// returns the scenes of the story. A scene has a caption, and ends with a row. The names, amounts
// and times come from the trace, and narrate throws an error if the trace tells a different story.
function narrate() {
  // A trace has a request where its handler runs. The first one is drawn where it reaches the member, which then starts the actor.
  const events = [...trace.events], loading = events.findIndex((e) => e.lane === "store");
  const [request] = events.splice(events.findIndex((e) => e.lane === "client"), 1);
  events.splice(loading, 0, { ...request, at: events[loading].at });
  view = viewOf(newRun({ ...trace, events }));

  let last = -1;
  // next returns the next row for which test is true. Its amount is the last number in its text.
  const next = (test, label) => {
    last = view.rows.findIndex((e, n) => n > last && test(e));
    if (last < 0) throw new Error(`the trace has no further step for ${test}`);
    const e = view.rows[last], amount = e.text.match(/(\d+)\D*$/)?.[1];
    if (label) e.text = label.replace("#", amount);
    return Object.assign(e, { amount });
  };
  const kind = (name) => next((e) => e.kind === name), load = (label) => next((e) => e.lane === "store", label);
  const deposit = () => next((e) => e.lane === "client" && e.to, "deposit #"), save = () => next((e) => e.to === "store", "save #");
  const replyTo = (request) => next((e) => e.call === request.call && e.to === request.lane && !e.failed, "balance #");

  const first = deposit();
  load("load");
  const start = kind("start");
  save();
  const firstReply = replyTo(first), kill = kind("kill"), waiting = next((e) => e.lane === "client" && !e.to, "deposit # waits");
  const expiry = kind("expiry"), loaded = load("load #"), restart = kind("start");
  deposit();
  save();
  const lastReply = replyTo(waiting), delay = ((lastReply.at - waiting.at) / 1e9).toFixed(1);
  return [
    [start, `A client deposits ${first.amount} in ${start.identity}. The cluster starts that actor on ${start.lane}.`],
    [firstReply, "The actor saves its new balance, and only then replies."],
    [kill, `Then ${kill.lane} is killed, and the actor dies with it.`],
    [waiting, `A deposit of ${waiting.amount} has to wait. For all the others know, ${kill.lane} is only paused.`],
    [expiry, `The lease of ${kill.lane} expires. Dead or not, it can no longer serve the actor.`],
    [restart, `Now ${restart.lane} can take over. It starts the actor from the saved balance of ${loaded.amount}.`],
    [lastReply, `The deposit completes after ${delay} s, and the balance is ${lastReply.amount}. Nothing was lost.`],
  ].map(([end, caption]) => ({ end, caption }));
}

// animation returns the failover's timeline as an SVG image that plays by itself. It uses only CSS
// animations, because an img element runs no scripts.
function animation() {
  const width = 1000, em = 19, top = 52, pace = 3.5, scenes = narrate(), total = scenes.length * pace + 2.5;
  const { svg, x, left, bottom, labels } = drawTimeline(view, { width: width - 16, em, laneHeight: 52 });
  const height = top + Number(svg.getAttribute("height")) + 44, percent = (time) => `${(100 * time / total).toFixed(2)}%`;
  const image = shape(null, "svg", { viewBox: `0 0 ${width} ${height}`, "font-family": "Helvetica, Arial, sans-serif", "font-size": em, role: "img" });
  shape(image, "title", {}, scenes.map(({ caption }) => caption).join(" "));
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
  // Each scene reveals its part of the timeline in the first third of its time.
  const stops = scenes.map(({ end }, n) => `${percent((n + 0.3) * pace)},${percent((n + 1) * pace)}${edge(x(end) + em / 2)}`);
  animate(veil, `0%${edge(left)}${stops.join("")}${percent(total - 2.2)},100%${edge(width)}`, "linear");
  for (const label of labels.children) {
    const n = scenes.findIndex(({ end }) => x(end) >= label.dataset.x - 1);
    animate(label, `0%{opacity:0}${percent((n + 0.3) * pace)}{opacity:1}`);
  }
  scenes.forEach(({ caption }, n) => {
    const last = n === scenes.length - 1;
    const text = shape(image, "text", { x: 18, y: 29, fill: "#fff", "font-weight": "bold", opacity: Number(last) }, caption);
    animate(text, `0%{opacity:0}${percent(n * pace)}{opacity:1}${percent(last ? total : (n + 1) * pace)}{opacity:0}`);
  });
  [["activation", color.paleGreen, color.green], ["lease", color.yellow, color.amber]].forEach(([name, fill, stroke], n) => {
    shape(image, "rect", { x: 390 + n * 150, y: height - 30, width: 24, height: 14, rx: 3, fill, stroke });
    shape(image, "text", { x: 422 + n * 150, y: height - 17, fill: color.gray, "font-size": 16 }, name);
  });
  shape(image, "style", {}, `@media (prefers-reduced-motion:no-preference){${rules.join("")}}`);
  return `${new XMLSerializer().serializeToString(image).replace(/(\.\d\d)\d{3,}/g, "$1")}\n`;
}
