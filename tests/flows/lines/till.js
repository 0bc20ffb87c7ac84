// The same as till.py, on PostgreSQL.
const { Pool } = require("pg");

const pool = new Pool({ host: "db", user: "till", database: "postgres" }).on("error", console.error);

async function query(text, ...values) {
  const { rows } = await pool.query({ text, values, rowMode: "array" });
  return rows.map((row) => row[0]);
}

async function deposit(body) {
  const [cents] = await query("SELECT cents FROM wallet"); // blame: /deposits
  await query("UPDATE wallet SET cents = $1", cents + body.cents); // blame: /deposits
  return 200;
}

async function pay(body) {
  const paid = await query("SELECT 1 FROM payments WHERE invoice = $1", body.invoice); // blame: /payments
  if (paid.length) return 409;
  await query("INSERT INTO payments VALUES ($1)", body.invoice); // blame: /payments
  return 201;
}

async function transfer(body) {
  await query("UPDATE checking SET cents = cents - $1", body.cents); // blame: /transfers
  await query("UPDATE savings SET cents = cents + $1", body.cents); // blame: /transfers
  return 200;
}

const SUMS = ["wallet", "checking", "savings"];
const ROUTES = { "/deposits": deposit, "/payments": pay, "/transfers": transfer };

async function answer(request) {
  if (request.method === "POST") {
    return [await ROUTES[request.url](await require("stream/consumers").json(request)), {}];
  }
  const statement = { payments: await query("SELECT invoice FROM payments") };
  for (const name of SUMS) [statement[name]] = await query(`SELECT cents FROM ${name}`);
  return [200, statement];
}

async function serve(request, response) {
  const [status, body] = await answer(request).catch((error) => {
    console.error(error);
    return [500, {}];
  });
  response.writeHead(status).end(JSON.stringify(body));
}

async function start() {
  await query("CREATE TABLE IF NOT EXISTS payments (invoice TEXT)");
  for (const name of SUMS) await query(`CREATE TABLE IF NOT EXISTS ${name} AS SELECT 100 AS cents`);
  require("http").createServer(serve).listen(8080);
}

start();
