// Bicycle rentals, which a partner insures and charges. It has no bottleneck unless LIMIT names one of README.md.
const crypto = require("node:crypto");
const http = require("node:http");
const { Pool } = require("pg");

const { DATABASE_URL, LIMIT, PARTNER_URL } = process.env;
const SCHEMA = `
CREATE TABLE IF NOT EXISTS users (id serial PRIMARY KEY, name text UNIQUE, salt text, digest text);
CREATE TABLE IF NOT EXISTS sessions (token text PRIMARY KEY, user_id integer);
CREATE TABLE IF NOT EXISTS rentals (id serial PRIMARY KEY, user_id integer, name text, station integer, hours integer,
  premium integer, receipt integer, charge text, UNIQUE (user_id, name));
CREATE INDEX IF NOT EXISTS latest_rentals ON rentals (user_id, id);
CREATE SEQUENCE IF NOT EXISTS receipts;
CREATE TABLE IF NOT EXISTS counters (name text PRIMARY KEY, value integer);
INSERT INTO counters VALUES ('receipts', 0) ON CONFLICT DO NOTHING`;
const RENTAL = "id, name, station, hours, premium, receipt";
const STATIONS = 1000;
const HOURS = 24;
const TARIFF = Array.from({ length: STATIONS }, (_, station) =>
  Array.from({ length: HOURS }, (_, hour) => ({ hours: hour + 1, cents: (200 + (station % 50)) * (hour + 1) })),
);

const agent = new http.Agent({ keepAlive: true });
const pool = new Pool({ connectionString: DATABASE_URL, max: LIMIT === "held-client" ? 3 : 100 });
pool.on("error", (error) => console.error(String(error))).on("connect", (client) => client.on("error", () => {}));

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

// After an error, the connection is closed, which rolls its transaction back.
async function transaction(work) {
  const db = await pool.connect();
  try {
    await db.query("BEGIN");
    const result = await work(db);
    await db.query("COMMIT");
    db.release();
    return result;
  } catch (error) {
    db.release(true);
    throw error;
  }
}

async function readJson(stream) {
  let content = "";
  for await (const chunk of stream.setEncoding("utf8")) {
    content += chunk;
    if (content.length > 65536) throw new Refusal(413, "the body is too long");
  }
  try {
    return JSON.parse(content || "{}") ?? {};
  } catch {
    throw new Refusal(400, "the body is not JSON");
  }
}

async function callPartner(path, body, headers = {}) {
  const reply = await new Promise((resolve, reject) => {
    const options = { method: "POST", agent, headers, signal: AbortSignal.timeout(30000) };
    http.request(PARTNER_URL + path, options, resolve).on("error", reject).end(JSON.stringify(body));
  });
  const value = await readJson(reply);
  if (reply.statusCode !== 200) throw new Refusal(502, `the partner answered ${reply.statusCode}`);
  return value;
}

function text(body, name) {
  if (typeof body[name] !== "string") throw new Refusal(400, `${name} must be a text`);
  return body[name];
}

function number(body, name, most) {
  const value = body[name];
  if (!Number.isInteger(value) || value < 1 || value > most) throw new Refusal(400, `${name} must be 1 to ${most}`);
  return value;
}

// Far too cheap for real passwords, so that it is no bottleneck.
const digest = (salt, password) => crypto.createHash("sha256").update(salt + password).digest("hex");

async function currentUser(request) {
  const token = (request.headers.authorization ?? "").replace(/^Bearer /, "");
  return one(await sql(pool, "SELECT user_id FROM sessions WHERE token = $1", token), 401, "log in first").user_id;
}

async function ownRental(request, id) {
  const user = await currentUser(request);
  return one(await sql(pool, `SELECT ${RENTAL} FROM rentals WHERE id = $1 AND user_id = $2`, id, user));
}

function priced(rental) {
  const tariff = LIMIT === "tariff-copy" ? structuredClone(TARIFF) : TARIFF;
  return { ...rental, cents: tariff[rental.station - 1][rental.hours - 1].cents + (rental.premium ?? 0) };
}

async function signUp(request, body) {
  const salt = crypto.randomBytes(8).toString("hex");
  const statement = "INSERT INTO users (name, salt, digest) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING RETURNING id";
  const rows = await sql(pool, statement, text(body, "name"), salt, digest(salt, text(body, "password")));
  return one(rows, 409, "the name is taken");
}

async function logIn(request, body) {
  const rows = await sql(pool, "SELECT id, salt, digest FROM users WHERE name = $1", text(body, "name"));
  const password = text(body, "password");
  const user = one(rows.filter((row) => row.digest === digest(row.salt, password)), 401, "wrong name or password");
  const token = crypto.randomBytes(16).toString("hex");
  await sql(pool, "INSERT INTO sessions VALUES ($1, $2)", token, user.id);
  return { token };
}

async function addRental(request, body) {
  const user = await currentUser(request);
  const values = [text(body, "name"), number(body, "station", STATIONS), number(body, "hours", HOURS)];
  const statement = `INSERT INTO rentals (user_id, name, station, hours) VALUES ($1, $2, $3, $4)
    ON CONFLICT DO NOTHING RETURNING ${RENTAL}`;
  return one(await sql(pool, statement, user, ...values), 409, "you have a rental with this name");
}

async function showRental(request, body, id) {
  return priced(await ownRental(request, id));
}

async function changeRental(request, body, id) {
  const user = await currentUser(request);
  const statement = `UPDATE rentals SET hours = $3 WHERE id = $1 AND user_id = $2 RETURNING ${RENTAL}`;
  return one(await sql(pool, statement, id, user, number(body, "hours", HOURS)));
}

async function insure(request, body, id) {
  const { hours } = await ownRental(request, id);
  const work = async (db) => {
    const { cents } = await callPartner("/premiums", { hours });
    return one(await sql(db, `UPDATE rentals SET premium = $2 WHERE id = $1 RETURNING ${RENTAL}`, id, cents));
  };
  return LIMIT === "held-client" ? transaction(work) : work(pool);
}

async function pay(request, body, id) {
  const rental = await ownRental(request, id);
  if (rental.receipt !== null) throw new Refusal(409, "it is paid");
  const { cents } = priced(rental);
  const work = async (db, nextReceipt) => {
    const { value } = one(await sql(db, nextReceipt));
    const charge = await callPartner("/charges", { cents, receipt: value }, { "idempotency-key": `rental-${id}` });
    const statement = `UPDATE rentals SET receipt = $2, charge = $3 WHERE id = $1 RETURNING ${RENTAL}`;
    return one(await sql(db, statement, id, value, charge.id));
  };
  if (LIMIT !== "receipt-counter") return work(pool, "SELECT nextval('receipts') AS value");
  return transaction((db) => work(db, "UPDATE counters SET value = value + 1 WHERE name = 'receipts' RETURNING value"));
}

async function listRentals(request) {
  const statement = `SELECT ${RENTAL} FROM rentals WHERE user_id = $1 ORDER BY id DESC LIMIT 20`;
  return { rentals: await sql(pool, statement, await currentUser(request)) };
}

const ROUTES = [
  [/^GET \/health$/, 200, () => ({ ok: true })],
  [/^POST \/users$/, 201, signUp],
  [/^POST \/sessions$/, 201, logIn],
  [/^POST \/rentals$/, 201, addRental],
  [/^GET \/rentals$/, 200, listRentals],
  [/^GET \/rentals\/(\d{1,9})$/, 200, showRental],
  [/^PATCH \/rentals\/(\d{1,9})$/, 200, changeRental],
  [/^POST \/rentals\/(\d{1,9})\/insurance$/, 200, insure],
  [/^POST \/rentals\/(\d{1,9})\/payment$/, 200, pay],
];

async function answer(request) {
  try {
    const body = await readJson(request);
    for (const [pattern, status, handler] of ROUTES) {
      const match = pattern.exec(`${request.method} ${request.url}`);
      if (match) return [status, await handler(request, body, match[1])];
    }
    throw new Refusal(404, "not found");
  } catch (error) {
    if (error instanceof Refusal) return [error.status, { error: error.message }];
    console.error(String(error));
    return [500, { error: "internal error" }];
  }
}

const server = http.createServer({ keepAliveTimeout: 75000 }, async (request, response) => {
  const [status, value] = await answer(request);
  response.statusCode = status;
  response.setHeader("content-type", "application/json");
  response.end(JSON.stringify(value));
});
pool.query(SCHEMA).then(() => server.listen(Number(process.argv[3]), process.argv[2]));
