// The lab's buttons. Outside a lab this URL returns 404, and no buttons are shown.
const address = "lab/actions";

export class Lab {
  actions = [];
  fields = new Map(); // button containers by member name
  buttons = new Map(); // every button created so far, by action and target
  labels = new Map(); // toolbar labels by action

  constructor(bar, emit, done) {
    Object.assign(this, { bar, emit, done });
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

  place(fields) {
    this.fields = fields;
    if (this.buttons.size || this.actions.length) this.draw();
  }

  // A button goes in its target member's card, or else in the toolbar. Unavailable buttons are
  // disabled rather than removed, so that the others do not shift under the pointer.
  draw() {
    const live = new Set();
    for (const a of this.actions) {
      for (const t of a.targets ?? [""]) {
        const key = a.id + " " + t;
        live.add(key);
        if (!this.buttons.has(key)) this.buttons.set(key, this.button(a, t));
        this.buttons.get(key).action = a;
      }
    }
    const rest = new Map(); // by action
    for (const [key, b] of this.buttons) {
      const field = this.fields.get(b.dataset.target);
      b.disabled = b.busy || !live.has(key);
      const text = field || !b.dataset.target ? b.action.label : b.dataset.target;
      if (b.textContent !== text) b.textContent = text;
      if (live.has(key)) b.dataset.action = b.action.id; else delete b.dataset.action;
      if (field) { if (b.parentNode !== field) field.append(b); } else rest.set(b.action.id, [...(rest.get(b.action.id) || []), b]);
    }
    const bar = [...rest.values()].flatMap((buttons) => {
      const { id, label } = buttons[0].action;
      if (!this.labels.has(id)) this.labels.set(id, Object.assign(document.createElement("span"), { className: "what", textContent: label }));
      return buttons[0].dataset.target ? [this.labels.get(id), ...buttons] : buttons;
    });
    this.bar.hidden = !bar.length;
    if (bar.length !== this.bar.childElementCount || bar.some((e, i) => e !== this.bar.children[i])) this.bar.replaceChildren(...bar);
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
