// Schedules as text: in a URL's fragment, and as Go. A game is { level, schedules }, with a schedule for each level
// but the last. Its fragment looks like "level=2&1=partition,n1,registry,1.5,9.5&2=pause,n1,2,8;delay,registry,n1,7,8,3".
"use strict";
const maxFaults = 6, maxFragment = 2000;

// Where each kind of fault can apply. The first is the default.
const targets = {
  pause: [{ node: "n1" }, { node: "registry" }, { node: "n2" }],
  partition: [{ node: "n1", peer: "registry" }, { node: "n2", peer: "registry" }],
  delay: [{ node: "registry", peer: "n1" }, { node: "n1", peer: "registry" }, { node: "registry", peer: "n2" }],
};
const nodesOf = (f) => f.peer ? [f.node, f.peer] : [f.node];
const fieldsOf = (kind) => kind === "delay" ? ["from", "until", "by"] : ["from", "until"];
const capitalize = (word) => word[0].toUpperCase() + word.slice(1);
const newGame = () => ({ level: 0, schedules: levels.slice(0, lease).map(() => []) });

function encode({ level, schedules }) {
  const fault = (f) => [f.kind, ...nodesOf(f), ...fieldsOf(f.kind).map((field) => f[field] / second)].join();
  return `level=${level + 1}` + schedules.map((faults, n) => faults.length ? `&${n + 1}=${faults.map(fault).join(";")}` : "").join("");
}

// decode is the inverse of encode. Its errors complete the sentence "This link…", and never quote the fragment.
function decode(fragment) {
  if (fragment.length > maxFragment) throw new Error("is too long to be a schedule");
  const game = newGame();
  for (const [key, value] of new URLSearchParams(fragment)) {
    if (key === "level" && /^[1-5]$/.test(value)) game.level = value - 1;
    else if (/^[1-4]$/.test(key)) game.schedules[key - 1] = value.split(";").map(decodeFault);
    else throw new Error("is damaged");
  }
  if (game.schedules.some((faults) => faults.length > maxFaults)) throw new Error(`has more than ${maxFaults} faults in one level`);
  return game;
}

function decodeFault(text) {
  const [kind, ...rest] = text.split(","), times = rest.splice(-fieldsOf(kind).length);
  const target = Object.hasOwn(targets, kind) && targets[kind].find((t) => nodesOf(t).join() === rest.join());
  const [from, until, by = 0] = times.map((time) => /^\d+(\.\d\d?)?$/.test(time) ? Math.round(time * second) : NaN);
  if (!(target && from < until && until <= runLength && by <= runLength)) throw new Error("is damaged");
  return { kind, ...target, from, until, by };
}

// asGo returns the function of adversary.go for a level.
function asGo(faults, level) {
  const lines = faults.map((f) => {
    const args = nodesOf(f).map(capitalize).concat(f.kind === "delay" ? f.by / second : []);
    return `\t\t${capitalize(f.kind)}(${args.join(", ")}).During(${f.from / second}, ${f.until / second}),\n`;
  });
  return `func Break${level + 1}() []Fault {\n\treturn ${faults.length ? `[]Fault{\n${lines.join("")}\t}` : "nil"}\n}\n`;
}
