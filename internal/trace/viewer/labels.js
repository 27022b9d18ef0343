// Labels are measured in the page's font, and one that has no room is shortened or omitted.
const ruler = document.createElement("canvas").getContext("2d");

// measurer returns a function that returns the width of a text of the given size.
function measurer() {
  const { fontFamily } = getComputedStyle(document.documentElement);
  return (text, size, weight = "normal") => {
    ruler.font = `${weight} ${size}px ${fontFamily}`;
    return ruler.measureText(text).width;
  };
}

// abbreviations returns ever shorter forms of a step's label: with all its fields, with the first, and with none.
function abbreviations(e) {
  const whole = label(e).replace(/^(saves?|loads?) version /, "$1 v").replace(/^reply [a-z]+ (?=[^{])/, "reply ").replace(/ \w+:(null|\[\])/g, "");
  const lost = e.lost && whole !== e.text ? " (lost)" : "";
  const forms = [whole.replace(/(\{\S+) .*/, `$1…}${lost}`), whole.replace(e.again ? / \{.*/ : / \{.*|: .*/, lost)];
  return [whole, ...forms];
}

// briefly returns the forms of a step's label that suit a slide.
function briefly(e) {
  const text = abbreviations(e).at(-1);
  return [text, text.replace(/: .*/, "")];
}

// newLabels returns a function that writes a label into parent, an SVG element of the given width.
// The label is the first of texts that fits at one of the heights ys, between x and the limit,
// without touching an earlier label. Failing that, the last text is cut short. The function returns
// the element, if any. With the attribute text-anchor "middle", x is the center and nothing is cut.
function newLabels(parent, width) {
  const taken = [], measure = measurer();
  return (texts, x, ys, limit, attributes) => {
    const size = attributes["font-size"], centered = attributes["text-anchor"] === "middle", gap = size * (centered ? 0.25 : 0.6), half = size * 0.64;
    const widthOf = (text) => measure(text, size, attributes["font-weight"]);
    const left = centered ? x - widthOf(texts[0]) / 2 : x;
    const roomAt = (y) => taken.filter((box) => Math.abs(box.y - y) < box.half + half && box.right + gap > left)
      .reduce((end, box) => Math.min(end, box.left - gap), Math.min(limit, width)) - left;
    if (Math.min(limit, width) - left < size / 2) return undefined;
    const rooms = ys.map(roomAt), most = Math.max(...rooms);
    let text = texts.find((text) => widthOf(text) <= most);
    if (text === undefined) {
      const chars = [...texts.at(-1)].slice(0, 200), cut = (n) => `${chars.slice(0, n).join("").trimEnd()}…`;
      const n = search([...chars.keys()], (n) => widthOf(cut(n)) > most) - 1;
      if (centered || n < 5) return undefined;
      text = cut(n);
    }
    const y = ys[rooms.findIndex((room) => room >= widthOf(text))];
    taken.push({ left, right: left + widthOf(text), y, half });
    return shape(parent, "text", { x, y, "dominant-baseline": "central", ...attributes }, text);
  };
}
