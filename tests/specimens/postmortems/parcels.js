// Parcels, whose labels a job buys from a carrier. It is correct unless BUG names a bug of README.md.
const crypto = require("node:crypto");
const http = require("node:http");
const { setTimeout: sleep } = require("node:timers/promises");
const { Client, Pool } = require("pg");

const { BUG, CARRIER_URL, DATABASE_URL } = process.env;
const SESSION_MS = 12 * 3600 * 1000;
const SCHEMA = `
CREATE TABLE users (id serial PRIMARY KEY, name text UNIQUE, salt text, digest text, credits integer DEFAULT 1000);
CREATE TABLE sessions (token text PRIMARY KEY, user_id integer, expires_at timestamptz);
CREATE TABLE parcels (id serial PRIMARY KEY, user_id integer, reference text, address text, grams integer,
  state text DEFAULT 'draft', label text, leased_until timestamptz, UNIQUE (user_id, reference))`;
const PARCEL = "id, reference, address, grams, state, label";
const DATABASE = {
  connectionString: DATABASE_URL,
  connectionTimeoutMillis: 5000,
  statement_timeout: 8000,
  query_timeout: 10000,
  idle_in_transaction_session_timeout: 15000,
};

const log = (error) => console.error(String(error));
// A client that is checked out needs a listener too. Its next query fails with the same error.
const pool = new Pool(DATABASE).on("error", log).on("connect", (client) => client.on("error", () => {}));
let stopping = false;

class Refusal extends Error {
  constructor(status, reason) {
    super(reason);
    this.status = status;
  }
}

async function sql(db, statement, ...values) {
  return (await db.query(statement, values)).rows;
}

function one(rows, status = 404, reason = "not found") {
  if (!rows.length) throw new Refusal(status, reason);
  return rows[0];
}

// After any error but a refusal, the connection is closed, which rolls its transaction back.
async function transaction(work, { rollBackFirst = false } = {}) {
  const db = await pool.connect();
  try {
    await db.query("BEGIN");
    const result = await work(db);
    await db.query("COMMIT");
    db.release();
    return result;
  } catch (error) {
    if (rollBackFirst) await db.query("ROLLBACK");
    const clean = error instanceof Refusal && (await db.query("ROLLBACK").catch(log));
    db.release(!clean);
    throw error;
  }
}

function deadlineIn(ms) {
  const deadline = performance.now() + ms;
  return BUG === "uptime-wrap" ? deadline | 0 : deadline;
}

async function readJson(stream) {
  let content = "";
  for await (const chunk of stream.setEncoding("utf8")) {
    content += chunk;
    if (content.length > 65536) throw new Error("the body is too long");
  }
  return JSON.parse(content || "{}");
}

async function carrier(path, deadline, { body, headers } = {}) {
  const left = Math.ceil(deadline - performance.now());
  if (left <= 0) throw new Error("no time is left for the carrier");
  const options = { method: body ? "POST" : "GET", headers, agent: false, signal: AbortSignal.timeout(left) };
  const reply = await new Promise((resolve, reject) => {
    http.request(CARRIER_URL + path, options, resolve).on("error", reject).end(body && JSON.stringify(body));
  });
  const value = await readJson(reply);
  if (reply.statusCode !== 200) throw new Error(`the carrier answers ${reply.statusCode}`);
  return value;
}

// After five failures in a row, one call at a time is let through, and at most one a second.
const breaker = { failures: 0, openUntil: 0, probing: false };

async function normalize(address) {
  const probe = breaker.failures >= 5;
  if (probe) {
    if (breaker.probing || performance.now() < breaker.openUntil) throw new Refusal(503, "the carrier is down");
    breaker.probing = true;
  }
  try {
    const found = await carrier(`/addresses?q=${encodeURIComponent(address)}`, deadlineIn(8000));
    Object.assign(breaker, { failures: 0, probing: false });
    return found.address;
  } catch (error) {
    breaker.failures += 1;
    breaker.openUntil = performance.now() + 1000;
    if (probe && BUG !== "stuck-breaker") breaker.probing = false;
    throw error;
  }
}

function text(body, name) {
  const value = body?.[name];
  if (typeof value !== "string" || !/^[^\p{C}]{1,64}$/u.test(value)) {
    throw new Refusal(400, `${name} must be a short text`);
  }
  return value;
}

// Few rounds, to keep simulations short.
const digest = (password, salt) => crypto.pbkdf2Sync(password, salt, 100, 32, "sha256").toString("hex");
const random = () => crypto.randomBytes(16).toString("hex");

async function account(body, status) {
  const [row] = await sql(pool, "SELECT * FROM users WHERE name = $1", text(body, "name"));
  if (!row || row.digest !== digest(text(body, "password"), row.salt)) {
    throw new Refusal(status, "the name and the password do not match");
  }
  return row.id;
}

async function user(request) {
  const token = (request.headers.authorization ?? "").replace("Bearer ", "");
  const rows = await sql(pool, "SELECT user_id FROM sessions WHERE token = $1 AND expires_at > now()", token);
  return one(rows, 401, "log in first").user_id;
}

async function signUp({ body }) {
  const salt = random();
  const insert = "INSERT INTO users (name, salt, digest) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING";
  await sql(pool, insert, text(body, "name"), salt, digest(text(body, "password"), salt));
  return { id: await account(body, 409) };
}

const sessionDefaults = { expires: new Date(Date.now() + SESSION_MS) };

async function logIn({ body }) {
  const me = await account(body, 401);
  const token = random();
  const expires = BUG === "fixed-expiry" ? sessionDefaults.expires : new Date(Date.now() + SESSION_MS);
  const insert = `WITH old AS (DELETE FROM sessions WHERE user_id = $2 AND expires_at < now())
    INSERT INTO sessions VALUES ($1, $2, $3)`;
  await sql(pool, insert, token, me, expires);
  return { token };
}

async function addParcel({ body, me }) {
  const values = [me, text(body, "reference"), text(body, "address"), body.grams];
  if (!Number.isInteger(body.grams) || body.grams < 1 || body.grams > 30000) throw new Refusal(400, "wrong grams");
  const insert = `INSERT INTO parcels (user_id, reference, address, grams) VALUES ($1, $2, $3, $4)
    ON CONFLICT (user_id, reference) DO UPDATE SET reference = $2 RETURNING ${PARCEL}`;
  const work = async (db) => one(await sql(db, insert, ...values));
  return transaction(work, { rollBackFirst: BUG === "lost-client" });
}

async function readdress({ body, me, id }) {
  const typed = text(body, "address");
  const checked = BUG === "held-connection" ? null : await normalize(typed);
  return transaction(async (db) => {
    const parcel = one(await sql(db, "SELECT * FROM parcels WHERE id = $1 AND user_id = $2 FOR UPDATE", id, me));
    const address = checked ?? (await normalize(typed));
    if (parcel.state !== "draft" && parcel.address !== address) throw new Refusal(409, "it is booked already");
    return one(await sql(db, `UPDATE parcels SET address = $2 WHERE id = $1 RETURNING ${PARCEL}`, id, address));
  });
}

async function getParcel({ me, id }, db = pool) {
  return one(await sql(db, `SELECT ${PARCEL} FROM parcels WHERE id = $1 AND user_id = $2`, id, me));
}

let quoting = 0;

async function quote(call) {
  const { grams } = await getParcel(call);
  if (++quoting > 5) {
    if (BUG !== "shed-count") quoting -= 1;
    throw new Refusal(503, "too many quotes at once");
  }
  try {
    for (let attempt = 1; ; attempt++) {
      try {
        return await carrier(`/rates?grams=${grams}`, deadlineIn(4000));
      } catch (error) {
        await sleep(200 + Math.random() * 200);
        if (BUG !== "endless-retry" && (attempt === 2 || call.gone())) throw error;
      }
    }
  } finally {
    quoting -= 1;
  }
}

async function book(call) {
  const parcel = await transaction(async (db) => {
    const { credits } = one(await sql(db, "SELECT credits FROM users WHERE id = $1 FOR UPDATE", call.me));
    const { state } = await getParcel(call, BUG === "lock-and-pool" ? pool : db);
    if (state === "draft") {
      if (credits < 1) throw new Refusal(402, "no credits are left");
      await sql(db, "UPDATE users SET credits = credits - 1 WHERE id = $1", call.me);
      await sql(db, "UPDATE parcels SET state = 'booking' WHERE id = $1", call.id);
    }
    return getParcel(call, db);
  });
  wake();
  return parcel;
}

async function listParcels({ me }) {
  const list = `SELECT credits, (SELECT coalesce(json_agg(p ORDER BY id), '[]')
    FROM (SELECT ${PARCEL} FROM parcels WHERE user_id = $1) p) AS parcels FROM users WHERE id = $1`;
  return one(await sql(pool, list, me));
}

// A lease that runs out hands the parcel to any instance, and the key keeps the carrier from selling two labels.
async function buyLabel() {
  const [parcel] = await sql(pool, `UPDATE parcels SET leased_until = now() + interval '20 seconds' WHERE id = (
    SELECT id FROM parcels WHERE state = 'booking' AND (leased_until IS NULL OR leased_until < now())
    ORDER BY leased_until NULLS FIRST LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id, address, grams`);
  if (!parcel) return false;
  const headers = { "idempotency-key": `parcel-${parcel.id}`, "content-type": "application/json" };
  const label = await carrier("/labels", deadlineIn(8000), { body: parcel, headers });
  const done = "UPDATE parcels SET state = 'booked', label = $2, leased_until = NULL";
  await sql(pool, `${done} WHERE id = $1 AND state = 'booking'`, parcel.id, label.id);
  return true;
}

const job = { running: false, wanted: false };

async function wake() {
  job.wanted = true;
  if (job.running) return;
  job.running = true;
  while (job.wanted && !stopping) {
    job.wanted = false;
    if (await buyLabel().catch(log)) job.wanted = true;
  }
  job.running = false;
}

const ROUTES = new Map([
  ["POST /users", signUp],
  ["POST /sessions", logIn],
  ["POST /parcels", addParcel],
  ["GET /parcels", listParcels],
  ["GET /parcels/:id", getParcel],
  ["PATCH /parcels/:id", readdress],
  ["GET /parcels/:id/quote", quote],
  ["POST /parcels/:id/booking", book],
]);

async function answer(request, gone) {
  if (stopping) throw new Refusal(503, "this instance is stopping");
  const path = request.url.split("?")[0];
  const id = path.match(/^\/parcels\/(\d{1,9})(\/|$)/)?.[1];
  const handler = ROUTES.get(`${request.method} ${id ? path.replace(id, ":id") : path}`);
  if (!handler) throw new Refusal(404, "not found");
  const body = await readJson(request).catch(() => Promise.reject(new Refusal(400, "the body must be JSON")));
  const me = handler === signUp || handler === logIn ? null : await user(request);
  return handler({ body, me, id, gone });
}

let underWay = 0;

const server = http.createServer({ requestTimeout: 20000 }, async (request, response) => {
  let [status, value, gone] = [200, null, false];
  const closed = new Promise((resolve) => response.on("close", resolve)).then(() => (gone = true));
  underWay += 1;
  try {
    value = await answer(request, () => gone);
  } catch (error) {
    if (!(error instanceof Refusal)) log(`${request.url}: ${error}`);
    [status, value] = error instanceof Refusal ? [error.status, { error: error.message }] : [503, { error: "retry" }];
  }
  response.statusCode = status;
  response.setHeader("content-type", "application/json");
  if (stopping) response.setHeader("connection", "close");
  response.end(JSON.stringify(value));
  await closed;
  underWay -= 1;
});

async function migrate() {
  const limits = BUG === "alter-at-start" ? { statement_timeout: 0, query_timeout: 0 } : {};
  const db = new Client({ ...DATABASE, ...limits }).on("error", log);
  try {
    await db.connect();
    await db.query("BEGIN; SELECT pg_advisory_xact_lock(1)");
    if (!one(await sql(db, "SELECT to_regclass('users') AS name")).name) await db.query(SCHEMA);
    if (BUG === "alter-at-start") await db.query("ALTER TABLE parcels ADD COLUMN IF NOT EXISTS label text");
    if (BUG === "start-sweep") {
      await db.query("UPDATE parcels SET state = 'failed' WHERE state = 'booking' AND leased_until IS NOT NULL");
    }
    await db.query("COMMIT");
    return true;
  } finally {
    db.end().catch(log);
  }
}

async function stop() {
  stopping = true;
  server.close();
  const deadline = performance.now() + 55000;
  while ((underWay || job.running) && performance.now() < deadline) await sleep(50);
  process.exit(0);
}

async function main() {
  process.on("SIGTERM", stop);
  while (!(await migrate().catch(log))) await sleep(1000);
  server.listen(Number(process.argv[3]), process.argv[2]);
  setInterval(wake, 15000);
  wake();
}

main();
