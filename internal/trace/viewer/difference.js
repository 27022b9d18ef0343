// The first difference between a run and the reference run is a step that one takes and the other
// doesn't. Random IDs, shifts in time and the wording of errors are not differences.
const randomID = /\b([A-Z2-7]{26}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?=\d*[a-f])[0-9a-f]{16,}|0x[0-9a-f]{6,})\b/g;
const duration = /\b(\d+(\.\d+)?(ns|µs|ms|s|m|h))+\b/g;
const maxShift = 50; // how many steps later the other run may take the same step

// outcomeOf returns the label of a step without the wording of its error. A status code is part of the outcome.
function outcomeOf(e) {
  const wording = e.error ?? (e.failed && e.text?.match(/: (.+)/s)?.[1]);
  if (!wording) return label(e);
  return label({ ...e, text: e.text.replace(wording, `ERROR ${wording.match(/\bcode = (\w+)/)?.[1] ?? ""}`) });
}

// comparedSteps returns the steps of run that can differ, each with the key by which it is compared.
function comparedSteps({ steps, trace }) {
  const compared = (e) => !e.routine && !e.checking && e.kind !== "failure" && !(trace.untimed && ["lease", "expiry"].includes(e.kind));
  // Package protobuf varies the spaces in its text from build to build.
  const text = (e) => outcomeOf(e).replace(randomID, "ID").replace(duration, "TIME").replace(/\s+/g, " ");
  return steps.filter(compared).map((e) => ({ e, key: JSON.stringify([e.lane, e.to, e.identity, text(e)]) }));
}

// markDifference sets the field "differs" of both runs to the step at which they first diverge. It
// sets "ended" for a run that has no step left by then, and "shifted" if equal steps had different times.
function markDifference(runs) {
  const lists = runs.map(comparedSteps), [own, other] = lists;
  const find = (list, n, { key }) => list.slice(n, n + maxShift).findIndex((step) => step.key === key);
  const plain = ({ e }) => !e.kind || ["message", "view"].includes(e.kind);
  let n = 0;
  for (; own[n] && other[n]; n++) {
    if (own[n].key !== other[n].key) {
      const there = find(other, n, own[n]), here = find(own, n, other[n]);
      // Order matters only for steps such as an activation or an expiry, and only if time separates them.
      const simultaneous = there >= 0 && other[n + there].e.at === other[n].e.at;
      if (there < 0 || here < 0 || !(simultaneous || (plain(own[n]) && plain(other[n])))) break;
      other.splice(n, 0, ...other.splice(n + there, 1));
    }
    runs[0].shifted ||= seconds(own[n].e.at) !== seconds(other[n].e.at);
  }
  // A failure ends a run, so what the reference does from then on is not a difference.
  if (!own[n] && (!other[n] || other[n].e.at >= runs[0].trace.failure?.at)) return;
  runs.forEach((run, r) => Object.assign(run, { differs: lists[r][n]?.e ?? run.steps.at(-1), ended: !lists[r][n] }));
}
