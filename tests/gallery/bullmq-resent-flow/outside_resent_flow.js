// Shows it on a real Redis, through a proxy that loses the reply to one flow. Everything listens on Unix sockets.
// Usage: node outside_resent_flow.js [REDIS-SERVER]. With RESEND=false in the environment, the parent completes.
const { spawn } = require("node:child_process");
const fs = require("node:fs");
const net = require("node:net");
const os = require("node:os");
const { setTimeout: sleep } = require("node:timers/promises");
const { FlowProducer, Queue, Worker } = require("bullmq");

const dir = fs.mkdtempSync(`${os.tmpdir()}/flow-`);
const direct = { connection: { path: `${dir}/redis` } };
const flags = ["--port", "0", "--unixsocket", direct.connection.path, "--dir", dir, "--save", ""];
const redis = spawn(process.argv[2] ?? "redis-server", flags);
process.on("exit", () => {
  redis.kill("SIGKILL");
  fs.rmSync(dir, { recursive: true });
});

let lost = false;
net.createServer((client) => {
  const server = net.connect(direct.connection.path);
  client.pipe(server).pipe(client);
  client.on("data", (bytes) => {
    if (lost || !/\r\nmulti\r\n/i.test(bytes)) return;
    lost = true;
    server.unpipe(client).resume();
    setTimeout(() => client.destroy(), 500);
  });
}).listen(`${dir}/proxy`);

async function main() {
  await sleep(1000);
  new Worker("shop", async ({ name }) => {
    if (name === "mail") throw new Error("no such address");
  }, direct);
  const connection = { path: `${dir}/proxy`, autoResendUnfulfilledCommands: process.env.RESEND !== "false" };
  const job = (name, opts) => ({ name, queueName: "shop", opts: { jobId: name, ...opts } });
  const children = [job("mail", { ignoreDependencyOnFailure: true }), job("pack", { delay: 6000 })];
  const added = new FlowProducer({ connection }).add({ ...job("ship"), children });
  console.log("add:", await added.then(() => "succeeded", (error) => error.message));

  await sleep(12000);
  const queue = new Queue("shop", direct);
  for (const id of ["mail", "pack", "ship"]) console.log(id, await queue.getJobState(id));
  const stuck = (await queue.getJobState("ship")) === "waiting-children";
  if (stuck) console.log("SHOWN: the parent waits, although no child is left to run");
  process.exit(stuck ? 0 : 1);
}

main();
