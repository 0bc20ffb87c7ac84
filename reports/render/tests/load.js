// Looks at the page of a load with one fault. `failed` holds the errors of its scripts already.
const check = (what, holds) => { if (!holds) failed.push(what); };

check("nothing overflows sideways", document.body.scrollWidth <= document.body.clientWidth);
check("the script of the page ran", document.querySelector("#over-time [data-hint]"));
check("errors have their table", document.querySelector("#errors table"));

const charts = [...document.querySelectorAll("#over-time .plot")];
const faultAt = (chart) => chart.querySelector(".fault-band")?.getAttribute("x");
check("ten charts over time", charts.length === 10);
for (const chart of charts) {
  const name = chart.getAttribute("aria-label");
  const zoom = chart.getBoundingClientRect().width / chart.viewBox.baseVal.width;
  const marks = [...chart.querySelectorAll(".line, .box, .leader")];
  check(`${name}: something is drawn`, marks.some((mark) => mark.getBBox().width > 100));
  check(`${name}: the fault is where the others have it`, faultAt(chart) && faultAt(chart) === faultAt(charts[0]));
  const { fontSize } = getComputedStyle(chart.querySelector(".grid text"));
  check(`${name}: ticks can be read`, parseFloat(fontSize) * zoom >= 9);
}

const outcome = document.createElement("pre");
outcome.id = "outcome";
outcome.textContent = JSON.stringify(failed);
document.body.append(outcome);
