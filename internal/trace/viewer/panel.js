// The side panel explains the failure, and shows the state of each lane at the current step.

// link appends a button that goes to step e of run. If identified is set, its text includes the step's identity.
function link(parent, run, e, prefix, identified) {
  const text = describe(e) + (identified && e.identity && !mentions(describe(e), e.identity) ? ` (${e.identity})` : "");
  const button = element(parent, "button", e.failed ? "link error" : "link", `${prefix}${run.timed ? `${seconds(e.at)} ` : ""}${text}`);
  Object.assign(button, { title: text, onclick: () => jump(run, e) });
}

// section empties the section with the given ID. If shown is set, it adds a heading and returns the section.
function section(id, shown, heading) {
  $(id).replaceChildren();
  if (($(id).hidden = !shown)) return undefined;
  element($(id), "h2", "", heading);
  return $(id);
}

function explainFailure({ trace: { failure } }) {
  const panel = section("failure", failure, "What went wrong");
  if (!panel) return;
  element(panel, "p", "happened", failure.happened);
  const values = element(panel, "dl");
  for (const name of failure.got || failure.want ? ["got", "want"] : []) {
    element(values, "dt", "", name);
    element(values, "dd", "", failure[name]);
  }
  element(panel, "p", "lesson", failure.lesson);
  const missing = section("missing", failure.missing?.length, "Happens only without the fault");
  for (const text of failure.missing ?? []) element(missing, "p", "", text);
  const problems = section("problems", failure.problems?.length, "Errors in handlers");
  for (const text of failure.problems ?? []) element(problems, "p", "", text);
}

function explainSteps(run) {
  const panel = section("account", run.account.length, "Key steps");
  for (const { e, name, text, detail, result } of run.account) {
    const entry = element(panel, "div", e.step ? "repeated" : "");
    element(entry, "b", "number", e.number);
    const heading = [name, run.timed && seconds(e.at)].filter(Boolean).join(" at ") || "Cause";
    const button = element(entry, "button");
    element(button, "b", "", heading);
    element(button, "span", e.failed ? "error" : "", text ?? describe(e));
    if (result) element(button, "span", result.failed ? "result error" : "result", label(result));
    if (detail) element(button, "span", "result", detail);
    button.onclick = () => jump(run, e);
  }
}

function explainDifference(run) {
  const panel = section("difference", runs.length > 1, run.differs ? "First difference" : "Compared with the reference");
  if (!panel) return;
  if (!run.differs) {
    const { trace, shifted } = runs[0], times = shifted ? ", though not at the same times" : "";
    element(panel, "p", "", trace.failure ? `Until your run fails, both runs take the same steps${times}.` : `Both runs take the same steps${times}.`);
    return;
  }
  runs.forEach((r, n) => {
    const name = n ? "Reference: " : "Your run: ";
    if (r.ended) element(panel, "p", "", `${name}no further steps`);
    else link(panel, r, r.differs, name, runs[1 - n].differs.identity !== r.differs.identity);
  });
}

// explain fills in the sections that are the same for every step of run.
function explain(run) {
  $("problems").hidden = $("missing").hidden = true;
  explainFailure(run);
  explainSteps(run);
  explainDifference(run);
}

// explainStep describes step e, links to the steps that belong with it, and lists what holds on each lane.
function explainStep(view, e, number) {
  const { run } = view, panel = section("known", true, run.timed ? `At ${seconds(e.at)}` : `At step ${number}`);
  if (e.kind !== "failure") element(panel, "p", e.failed ? "now error" : "now", describe(e));
  const executions = executionsOf(run, e);
  for (const other of executions.filter((other) => other !== e).slice(0, 3)) link(panel, run, other, `${executionName(run, other)}: `);
  const sameCall = e.call ? run.steps.filter((other) => other.call === e.call && other !== e && !executions.includes(other)) : [];
  for (const other of sameCall.slice(0, 3)) link(panel, run, other, "Same call: ");
  const list = element(panel, "dl");
  for (const [lane, facts] of knownAt(view, e).filter(([, facts]) => facts.length)) {
    element(list, "dt", "", laneName(lane));
    const values = element(list, "dd");
    for (const [className, text] of facts) element(values, "span", className, text);
  }
  panel.hidden = e.kind === "failure" && !list.children.length;
}
