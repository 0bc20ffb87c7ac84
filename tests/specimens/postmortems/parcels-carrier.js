// A mock of the carrier, on the host and port that are given.
const crypto = require("node:crypto");
const http = require("node:http");

function answer(request) {
  const { pathname, searchParams } = new URL(request.url, "http://carrier");
  const key = request.headers["idempotency-key"];
  if (pathname === "/addresses") return { address: (searchParams.get("q") ?? "").toUpperCase() };
  if (pathname === "/rates") return { cents: 400 + Math.ceil(Number(searchParams.get("grams")) / 10) };
  if (pathname !== "/labels" || !key) return null;
  return { id: `lb_${crypto.createHash("sha256").update(key).digest("hex").slice(0, 12)}` };
}

const server = http.createServer((request, response) => {
  request.resume().on("end", () => {
    const value = answer(request);
    response.statusCode = value ? 200 : 404;
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify(value ?? { error: "not found" }));
  });
});
server.listen(Number(process.argv[3]), process.argv[2]);
