// A service with a queue and its worker, which find Redis through Sentinel. A request waits until its job has run.
const http = require("node:http");
const { Queue, Worker } = require("bullmq");

const sentinels = process.argv[2].split(",").map((host) => ({ host, port: 26379 }));
const connection = { sentinels, name: "jobs" };
const queue = new Queue("jobs", { connection: { ...connection, enableOfflineQueue: false } });
const waiting = new Map();

async function run(job) {
  waiting.get(job.name)?.end();
}

const worker = new Worker("jobs", run, { connection, drainDelay: 1, removeOnComplete: { count: 0 } });
for (const part of [queue, worker]) part.on("error", (error) => console.log(error.message));

http.createServer((request, response) => {
  waiting.set(request.url, response);
  response.on("close", () => waiting.delete(request.url));
  queue.add(request.url, {}).catch((error) => response.writeHead(503).end(error.message));
}).listen(8080);
