// The lab's buttons. Outside a lab this URL returns 404, and no buttons are shown.
const address = "lab/actions";
const separator = " from "; // between the two sides of a partition

const element = (tag, className, textContent = "") => Object.assign(document.createElement(tag), { className, textContent });

// Sets an element's children, and leaves it alone if they are unchanged, to preserve focus.
function fill(parent, children) {
  if (children.length !== parent.childElementCount || children.some((e, i) => e !== parent.children[i])) parent.replaceChildren(...children);
}

export class Lab {
  actions = [];
  cards = new Map(); // by member name, in display order
  buttons = new Map(); // every button created so far, by action and target
  groups = new Map(); // the toolbar's groups, by label
  cuts = new Map(); // the partitions that are drawn, by target

  constructor(bar, lane, emit, done) {
    Object.assign(this, { bar, lane, emit, done });
    this.load();
  }

  async load() {
    clearTimeout(this.timer);
    try {
      const response = await fetch(address);
      if (response.status === 404) return; // not a lab
      const got = await response.json();
      this.token = got.token;
      this.actions = got.actions || [];
      this.draw();
      this.done(got.done || []);
    } catch { /* retried below */ }
    this.timer = setTimeout(() => this.load(), 3000);
  }

  place(cards) {
    this.cards = cards;
    if (this.buttons.size || this.actions.length) this.draw();
  }

  // Returns the two sides of each active partition. A partition is active if it can be healed.
  partitions() {
    const targets = this.actions.find((a) => a.id === "heal")?.targets ?? [];
    return targets.map((t) => t.split(separator)).filter((sides) => sides.length === 2);
  }

  // Draws a partition between two members as a bracket that joins their cards, and any other
  // partition in its member's card.
  drawCuts() {
    const old = this.cuts, names = [...this.cards.keys()];
    this.cuts = new Map();
    for (const [a, b] of this.partitions()) {
      if (!this.cards.has(a)) continue;
      const target = a + separator + b, i = names.indexOf(a), j = names.indexOf(b);
      let cut = old.get(target);
      if (!cut || (cut.parentNode === this.lane) !== (j >= 0)) {
        cut = element("div", "cut");
        cut.title = `Partition between ${a} and ${b}`;
        cut.append(element("span", "", j >= 0 ? `${a} | ${b}` : b));
      }
      this.cuts.set(target, cut);
      if (j < 0) {
        const { card, acts } = this.cards.get(a);
        if (cut.parentNode !== card) acts.before(cut);
        continue;
      }
      const place = { "--from": 2 * Math.min(i, j) + 2, "--to": 2 * Math.max(i, j) + 2, "--span": Math.abs(i - j) };
      for (const [name, value] of Object.entries(place)) cut.style.setProperty(name, value);
      if (cut.parentNode !== this.lane) this.lane.append(cut);
    }
    for (const [target, cut] of old) if (this.cuts.get(target) !== cut) cut.remove();
    this.lane.hidden = !this.lane.childElementCount;
  }

  // A button goes in its target member's card, on the partition that it heals, or else in the
  // toolbar. Other unavailable buttons are disabled rather than removed, so that the rest do not
  // shift under the pointer.
  draw() {
    this.drawCuts();
    const live = new Set();
    for (const a of this.actions) {
      for (const t of a.targets ?? [""]) {
        const key = a.id + " " + t;
        live.add(key);
        if (!this.buttons.has(key)) this.buttons.set(key, this.button(a, t));
        this.buttons.get(key).action = a;
      }
    }
    const rest = new Map(); // by group label
    for (const [key, b] of this.buttons) {
      const { id, label } = b.action, { target } = b.dataset;
      if (id === "heal" && !live.has(key)) { b.remove(); this.buttons.delete(key); continue; }
      const home = this.cards.get(target)?.acts ?? (id === "heal" ? this.cuts.get(target)?.firstChild : undefined);
      const [group, text] = !home && target.includes(separator) ? [label, target] : [target, label];
      b.disabled = b.busy || !live.has(key);
      if (b.textContent !== text) b.textContent = text;
      if (live.has(key)) b.dataset.action = id; else delete b.dataset.action;
      if (!home) rest.set(group, [...(rest.get(group) || []), b]);
      else if (b.parentNode !== home) home.append(b);
    }
    fill(this.bar, [...rest].map(([label, buttons]) => {
      if (!this.groups.has(label)) this.groups.set(label, [element("div", ""), element("span", "what", label)]);
      const [group, what] = this.groups.get(label);
      fill(group, [what, ...buttons]);
      return group;
    }));
    this.bar.hidden = !rest.size;
  }

  button(action, target) {
    const b = document.createElement("button");
    b.type = "button";
    b.title = action.help || "";
    b.dataset.target = target;
    b.action = action;
    b.setAttribute("aria-label", `${action.label} ${target}`);
    b.addEventListener("click", () => this.act(b.action, target, b));
    return b;
  }

  async act(action, target, button) {
    button.disabled = button.busy = true;
    this.emit(`${action.label} ${target} …`);
    try {
      const response = await fetch(address, {
        method: "POST", headers: { "Content-Type": "application/json", "X-Lab-Token": this.token }, body: JSON.stringify({ id: action.id, target }),
      });
      const answer = await response.json().catch(() => ({}));
      if (response.ok) this.emit(answer.message || "done");
      else this.emit(answer.error || `The lab returned status ${response.status}.`, true);
    } catch {
      this.emit("The lab is not responding.", true);
    }
    button.busy = false;
    this.load();
  }
}
