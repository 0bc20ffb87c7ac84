"""Two guests each try to buy a ticket in the shop at this address. They choose between the same two seats."""

import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from urllib.parse import urlencode


def buy(shop: str, seat: int) -> bool:
    cookies: dict[str, str] = {}

    def ask(method: str, path: str, **form: object) -> str:
        """Returns where the shop redirects to."""
        connection = HTTPConnection(shop, timeout=10)
        headers = {"Content-Type": "application/x-www-form-urlencoded", "Cookie": "; ".join(cookies.values())}
        connection.request(method, path, urlencode(form), headers)
        reply = connection.getresponse()
        cookies.update({line.split("=")[0]: line.split(";")[0] for line in reply.headers.get_all("Set-Cookie", [])})
        return reply.getheader("Location", "")

    ask("POST", f"/basket/add/{seat}/", quantity=1)
    ask("POST", "/checkout/", username="guest@example.com", options="anonymous")
    ask("GET", "/checkout/shipping-method/")
    return "thank-you" in ask("POST", "/checkout/preview/", action="place_order")


if __name__ == "__main__":
    seats = [1 + (int(time.time()) + random.randrange(2)) % 100 for _ in range(2)]
    with ThreadPoolExecutor() as guests:
        bought = list(guests.map(buy, [sys.argv[1]] * 2, seats))
    print("seats", seats, "bought:", bought, flush=True)
    time.sleep(2)
    sys.exit(not any(bought))
