// The controls for a schedule: a row for each fault, with a bar to drag and fields for exact times.
"use strict";
const $ = (id) => document.getElementById(id);
const instantiate = (id) => $(id).content.firstElementChild.cloneNode(true);
const clamp = (value, low, high) => Math.max(low, Math.min(high, value));
const notch = second / 10;

// newEditor returns a function that shows a schedule, which the player then changes in place.
// The editor calls preview during a drag, and commit after each finished change.
function newEditor({ preview, commit }) {
  let faults = [], drag;

  // set changes one of a fault's times, and keeps the fault valid.
  function set(f, field, time) {
    const [low, high] = { from: [0, Math.max(f.from, f.until - notch)], until: [f.from + notch, runLength], by: [notch, runLength] }[field];
    if (Number.isFinite(time)) f[field] = Math.min(runLength, clamp(Math.round(time), low, high));
  }

  function change(f, field, time) {
    set(f, field, time);
    refresh();
    commit();
  }

  function newField(f, field) {
    const box = instantiate("field"), [label, less, input, more] = box.children, stride = field === "by" ? second / 2 : notch;
    label.textContent = input.name = field;
    input.ariaLabel = `${field}, in seconds`;
    input.onchange = () => change(f, field, input.valueAsNumber * second);
    Object.assign(less, { ariaLabel: `Decrease ${field}`, onclick: () => change(f, field, f[field] - stride) });
    Object.assign(more, { ariaLabel: `Increase ${field}`, onclick: () => change(f, field, f[field] + stride) });
    return box;
  }

  function newRow(f, n) {
    const row = Object.assign(instantiate("fault"), { className: f.kind, ariaLabel: `Fault ${n + 1}: ${f.kind}` });
    row.dataset.fault = n;
    const select = row.querySelector("select"), name = (t) => `${capitalize(f.kind)} ${nodesOf(t).join(f.kind === "delay" ? " → " : " – ")}`;
    select.append(...targets[f.kind].map((t) => new Option(name(t))));
    select.value = name(f);
    select.onchange = () => {
      Object.assign(f, targets[f.kind][select.selectedIndex]);
      commit();
    };
    select.after(...fieldsOf(f.kind).map((field) => newField(f, field)));
    row.querySelector(".remove").onclick = () => {
      faults.splice(n, 1);
      edit(faults);
      commit();
      $("add").querySelector(`.${f.kind}`).focus();
    };
    row.querySelector(".span").onkeydown = (event) => {
      const direction = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1 }[event.key], end = event.target.dataset.drag;
      if (!direction || event.altKey || event.metaKey) return;
      event.preventDefault();
      change(f, end, f[end] + direction * (event.shiftKey ? second : notch));
    };
    return row;
  }

  // refresh updates the rows without replacing them, which would lose the focus.
  function refresh() {
    faults.forEach((f, n) => {
      const row = $("faults").children[n], span = row.querySelector(".span");
      Object.assign(span.style, { left: `${100 * f.from / runLength}%`, width: `${100 * length(f) / runLength}%` });
      for (const handle of span.children) handle.ariaValueNow = f[handle.dataset.drag] / second;
      for (const input of row.querySelectorAll("input")) input.value = f[input.name] / second;
    });
  }

  function edit(schedule) {
    faults = schedule;
    $("faults").replaceChildren(...faults.map(newRow));
    for (const button of $("add").children) button.disabled = faults.length >= maxFaults;
    refresh();
  }

  for (const button of $("add").children) {
    button.onclick = () => {
      const kind = button.value, from = (kind === "delay" ? 1.5 : 2.5) * second; // A delay inside a partition would show no effect.
      faults.push({ kind, ...targets[kind][0], from, until: from + 2 * second, by: kind === "delay" ? second : 0 });
      edit(faults);
      commit();
      $("faults").lastChild.querySelector("[data-drag=until]").focus();
    };
  }

  // The board captures the pointer, because the timeline's shapes are replaced during a drag.
  $("board").onpointerdown = (event) => {
    const ends = event.target.dataset.drag?.split(" "), f = ends && faults[event.target.closest("[data-fault]").dataset.fault];
    if (!f || event.button || drag) return;
    drag = { f, ends, was: { ...f }, x: event.clientX, pointer: event.pointerId };
    $("board").setPointerCapture(event.pointerId);
  };
  $("board").onpointermove = (event) => {
    if (drag?.pointer !== event.pointerId) return;
    const { f, ends, was, x } = drag;
    const moved = notch * Math.round((event.clientX - x) / $("run").getBoundingClientRect().width * runLength / notch);
    if (ends.length === 1) set(f, ends[0], was[ends[0]] + moved);
    else for (const end of ends) f[end] = was[end] + clamp(moved, -was.from, runLength - was.until);
    refresh();
    preview();
  };
  $("board").onpointerup = $("board").onpointercancel = (event) => {
    if (drag?.pointer !== event.pointerId) return;
    drag = undefined;
    commit();
  };
  return edit;
}
