// Looks at the timeline in the frame of this page, which is as wide as the screen that is meant.
addEventListener("load", () => {
  const failed = [];
  const check = (what, holds) => { if (!holds) failed.push(what); };
  const frame = document.querySelector("iframe");
  const [page, width] = [frame.contentDocument, Number(frame.width)];
  const root = page.documentElement;

  check(`the screen is ${frame.contentWindow.innerWidth} pixels wide`, frame.contentWindow.innerWidth === width);
  check("the script of the page ran", page.querySelector("#layers button"));
  for (const open of [false, true]) {
    page.querySelectorAll("details").forEach((details) => { details.open = open; });
    const state = open ? "unfolded" : "folded";
    check(`${state}: it overflows to ${root.scrollWidth} pixels`, root.scrollWidth <= root.clientWidth);
    const lanes = page.querySelector("#lanes").getBoundingClientRect();
    check(`${state}: the lanes fill the screen`, lanes.width > 0.8 * width && lanes.right <= width);
  }

  frame.remove();
  const outcome = document.createElement("pre");
  outcome.id = "outcome";
  outcome.textContent = JSON.stringify(failed);
  document.body.append(outcome);
});
