// The same as bank.py, on BullMQ.
const { Queue, Worker } = require("bullmq");
const Redis = require("ioredis");

const ADD = "if redis.call('SADD', KEYS[1], ARGV[1]) == 1 or ARGV[3] == '1' then redis.call('INCRBY', KEYS[2], ARGV[2]) end";
const connection = { host: "redis" };
const redis = new Redis(connection).on("error", console.error);

if (process.argv[2] === "worker") {
  const book = (job) => redis.eval(ADD, 2, "booked", "balance", job.id, job.data.cents, process.env.BUG);
  new Worker("deposits", book, { connection }).on("error", console.error).on("ready", () => console.log("started"));
} else {
  const queue = new Queue("deposits", { connection }).on("error", console.error);
  const answer = async (request) => {
    if (request.method === "GET") return [200, { cents: Number(await redis.get("balance")) }];
    const { cents } = await require("stream/consumers").json(request);
    if (!Number.isInteger(cents) || cents < 1 || cents > 999) return [400, {}];
    await queue.add("book", { cents }, { jobId: crypto.randomUUID(), attempts: 5, backoff: 5000 });
    return [202, { is_accepted: true }];
  };
  const serve = async (request, response) => {
    const [status, body] = await answer(request).catch(() => [503, {}]);
    response.writeHead(status).end(JSON.stringify(body));
  };
  require("http").createServer(serve).listen(8080);
}
