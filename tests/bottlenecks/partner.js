// A mock of the partners of both applications, on the host and port that are given.
const crypto = require("node:crypto");
const http = require("node:http");
const { setTimeout: sleep } = require("node:timers/promises");

// Runs only so many tasks at once. The others wait for their turn.
function atMost(free) {
  const waiting = [];
  return async (task) => {
    if (free > 0) free -= 1;
    else await new Promise((resolve) => waiting.push(resolve));
    try {
      return await task();
    } finally {
      if (waiting.length) waiting.shift()();
      else free += 1;
    }
  };
}

const underwrite = atMost(process.env.LIMIT === "busy-insurer" ? 2 : Infinity);
const ROUTES = new Map([
  ["/nutrition", () => sleep(150, { calories: 420 })],
  ["/premiums", () => underwrite(() => sleep(150, { cents: 250 }))],
  ["/charges", () => sleep(50, { id: `ch_${crypto.randomBytes(6).toString("hex")}` })],
]);

const server = http.createServer({ keepAliveTimeout: 75000 }, (request, response) => {
  request.resume().on("end", async () => {
    const value = await ROUTES.get(request.url.split("?")[0])?.();
    response.statusCode = value ? 200 : 404;
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify(value ?? { error: "not found" }));
  });
});
server.listen(Number(process.argv[3]), process.argv[2]);
