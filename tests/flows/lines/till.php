<?php
// The same as till.py, for PHP's own web server.

const SUMS = ['wallet', 'checking', 'savings'];

function query(string $text, ...$values): array
{
    $statement = (new PDO('sqlite:' . getenv('DATABASE')))->prepare($text);
    $statement->execute($values);
    return $statement->fetchAll(PDO::FETCH_COLUMN);
}

function deposit(array $body): int
{
    [$cents] = query('SELECT cents FROM wallet'); // blame: /deposits
    query('UPDATE wallet SET cents = ?', $cents + (int) $body['cents']); // blame: /deposits
    return 200;
}

function pay(array $body): int
{
    if (query('SELECT 1 FROM payments WHERE invoice = ?', $body['invoice'])) { // blame: /payments
        return 409;
    }
    query('INSERT INTO payments VALUES (?)', $body['invoice']); // blame: /payments
    return 201;
}

function transfer(array $body): int
{
    query('UPDATE checking SET cents = cents - ?', (int) $body['cents']); // blame: /transfers
    query('UPDATE savings SET cents = cents + ?', (int) $body['cents']); // blame: /transfers
    return 200;
}

if (PHP_SAPI === 'cli') {
    query('CREATE TABLE payments (invoice TEXT)');
    foreach (SUMS as $name) {
        query("CREATE TABLE $name AS SELECT CAST(100 AS INTEGER) AS cents");
    }
} elseif ($_SERVER['REQUEST_METHOD'] === 'POST') {
    $route = ['/deposits' => 'deposit', '/payments' => 'pay', '/transfers' => 'transfer'][$_SERVER['REQUEST_URI']];
    http_response_code($route(json_decode(file_get_contents('php://input'), true)));
    echo '{}';
} else {
    $sums = array_map(fn ($name) => query("SELECT cents FROM $name")[0], array_combine(SUMS, SUMS));
    echo json_encode($sums + ['payments' => query('SELECT invoice FROM payments')]);
}
