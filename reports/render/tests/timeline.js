// Does with the page what a reader does, and says what is not as it should be.
const failed = [];
const check = (name, condition) => { if (!condition) failed.push(name); };
const press = (key, more = {}) => dispatchEvent(new KeyboardEvent("keydown", { key, ...more }));
const type = (words) => {
  search.value = words;
  search.dispatchEvent(new Event("input"));
};
const [dated] = data.violations.find(([ns]) => ns !== null);

check("it opens at the violation", view.from < dated && dated < view.to && view.to - view.from < NS);
check("the event before the violation is selected", selected >= 0 && at[selected] <= dated);
const pixels = new Uint32Array(pen.getImageData(0, 0, canvas.width, canvas.height).data.buffer);
check("something is drawn", new Set(pixels).size > 20);

const first = selected;
press("ArrowRight");
check("right: the next event", selected === first + 1);
press("ArrowLeft");
check("left: back again", selected === first);
press("ArrowRight", { shiftKey: true });
check("with shift: the same machine", selected > first && machine[selected] === machine[first]);
check("it is said in words", said.textContent.includes(data.machines[machine[selected]]));

const length = view.to - view.from;
press("+");
check("plus: half as long", Math.abs((view.to - view.from) / length - 0.5) < 0.01);

// A browser captures only fingers that are there.
canvas.setPointerCapture = () => {};
const corner = canvas.getBoundingClientRect();
const touch = (type, pointerId, x, y = 100) => canvas.dispatchEvent(
  new PointerEvent(type, { pointerId, clientX: corner.left + x, clientY: corner.top + y, pointerType: "touch", bubbles: true }),
);
press("-");
const start = view.from;
touch("pointerdown", 1, 300);
touch("pointermove", 1, 200);
check("a finger pulls the lanes along", view.from > start && Math.abs(view.to - view.from - length) < 1);
touch("pointerdown", 2, 300);
touch("pointermove", 2, 400);
check("two fingers apart: zoom in", Math.abs((view.to - view.from) / length - 0.5) < 0.01);
touch("pointerup", 1, 200);
touch("pointerup", 2, 400);

press("0");
check("0: the whole run", view.from === 0 && view.to === data.end);

// A frame's cost is counted in canvas calls: the clock is virtual here, and a real one would time the machine.
let calls = 0;
for (const name in pen) {
  const real = pen[name];
  if (typeof real === "function") pen[name] = (...values) => { calls++; return real.apply(pen, values); };
}
const costs = Array.from({ length: 12 }, (_, zoom) => {
  const half = data.end / 2 ** (zoom + 1);
  look(data.end / 2 - half, data.end / 2 + half);
  calls = 0;
  draw();
  return calls;
});
press("0");

press("c");
check("c: what decides", view.from < data.turns[0][0] && data.turns[0][0] < view.to);
press("c");
check("c again: when it is too late", view.from < data.turns[1][0] && data.turns[1][0] < view.to);
press("0");
press("v");
check("v: the next violation", view.from < data.violations[1][0] && data.violations[1][0] < view.to);
draw();
const sent = ordered.find((event) => kinds[kind[event]] === "data" && at[event] > view.from + length * 0.3);
const [left, from, right, to] = ends(sent);
const [x1, y1] = [(left + right) / 2, (from + to) / 2];
const near = pick(x1, y1, 9);
check("a message is found where it is drawn", near >= 0 && (near === sent || fromLine(x1, y1, ends(near)) < 9));

const all = ordered.length;
type("Connection 17");
const isFound = (event) => describe(event).includes("connection 17");
check("a search shows what it finds", ordered.length > 0 && ordered.length < all && ordered.every(isFound));
press("Escape");
press("ArrowRight");
check("arrows step through what was found", selected >= 0 && isFound(selected));
type("");
check("an empty search shows everything", ordered.length === all);

document.querySelector("#layers button").click();
check("messages can be hidden", ordered.every((event) => layer[event] !== MESSAGES));
document.querySelector("#layers button").click();
data.machines.forEach((_, number) => { if (number) toggle(machineOn, number); });
const isOwn = (event) => machine[event] === 0 || (layer[event] === MESSAGES && other[event] === 0);
check("a machine alone has its events and its messages", ordered.length > 0 && ordered.every(isOwn));

const outcome = document.createElement("pre");
outcome.id = "outcome";
outcome.textContent = JSON.stringify({ failed, events, frame_calls: Math.max(...costs) });
document.body.append(outcome);
