// A shop that makes a flow of each order. The order is shipped once it is packed, whether or not its mail was sent.
const http = require("node:http");
const { FlowProducer, Worker } = require("bullmq");
const Redis = require("ioredis");

const [role, host, resend] = process.argv.slice(2);
const log = (error) => console.log(error.message);
const shipped = new Redis({ host, maxRetriesPerRequest: null }).on("error", log);

async function run({ name, data: order }) {
  if (name === "mail" && order % 4) throw new Error("no such address");
  if (name === "ship") await shipped.sadd("shipped", order);
}

async function place(flows, order) {
  const job = (name, opts) => ({ name, queueName: "shop", data: order, opts });
  // The first orders are packed at once, so that a run need not wait long for something to read.
  const children = [job("mail", { ignoreDependencyOnFailure: true }), job("pack", { delay: order < 3 ? 0 : 15000 })];
  await flows.add({ ...job("ship"), children });
  return order;
}

if (role === "worker") {
  // Faults may stall a job many times, and that must not fail it.
  const stalls = { lockDuration: 5000, stalledInterval: 5000, maxStalledCount: 100 };
  new Worker("shop", run, { connection: { host }, ...stalls }).on("error", log).on("ready", () => console.log("ready"));
} else {
  const connection = { host, enableOfflineQueue: false, autoResendUnfulfilledCommands: resend === "true" };
  const flows = new FlowProducer({ connection }).on("error", log);
  http.createServer(({ method, url }, response) => {
    const answer = method === "PUT" ? place(flows, Number(url.slice(1))) : shipped.smembers("shipped");
    answer.then((body) => response.end(JSON.stringify(body)), (error) => response.writeHead(503).end(error.message));
  }).listen(8080);
}
