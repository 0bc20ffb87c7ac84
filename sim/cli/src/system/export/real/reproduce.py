"""Reproduces one finding of Seedstorm on real processes. It needs only Python 3.10.

Start a test instance of the application with empty data. This script sends it the steps of a recorded visit, which
write to it, and lets one statement go wrong. It may kill the process that you name, with all its descendants.

  sudo python3 reproduce.py http://127.0.0.1:8080 --pid "$(docker inspect -f '{{.State.Pid}}' CONTAINER)"
  python3 reproduce.py http://127.0.0.1:8080 --calm      the control, on another empty instance

After a fault in a job, it waits for leases and retries. Give --wait more seconds than those take in your application.

Exit codes: 0 the damage is not there; 1 it is reproduced; 2 this run cannot tell.
"""

import argparse
import json
import os
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor, wait
from typing import NoReturn


def end_without_an_answer(kind: type[BaseException], error: BaseException, trace: object) -> None:
    """Python's own exit code for an exception would say that the damage is reproduced."""
    traceback.print_exception(kind, error, error.__traceback__)
    sys.stdout.flush()
    os._exit(2)


sys.excepthook = end_without_an_answer

from tracer import OUTAGE_S, Aim, Tracer
from visit import HERE, PATIENCE_S, Json, Reply, Visitor

# For work that the application does after its reply.
PAUSE_S = 0.3
SETTLING_S = 2.0
RESTART_S = 300
HOLD_S = 6.0

Sent = tuple[Reply, Visitor]


def give_up(reason: str) -> NoReturn:
    print(f"CANNOT TELL: {reason}")
    sys.exit(2)


def tell(visitor: Visitor, step: int, reply: Reply, note: str = "") -> None:
    print(f"{visitor.name(step)}{note} => {reply.status or 'no reply'}", flush=True)


def await_a_restart(tracer: Tracer) -> None:
    """No request tells whether a worker is back."""
    began = time.monotonic()
    while not tracer.has_a_successor():
        if time.monotonic() - began > RESTART_S:
            give_up("no process with the command line of the killed one has started")
        time.sleep(PAUSE_S)


class Trial:
    def __init__(self, plan: Json, url: str, wait_s: float) -> None:
        values = {int(number): value for number, value in plan["values"].items()}
        self.plan, self.visitor = plan, Visitor(url, plan["steps"], values)
        self.second: Visitor | None = None
        self.wait_s = wait_s if plan["has_jobs"] else SETTLING_S

    def about(self, step: int) -> Json:
        return self.plan["steps"][str(step)]

    def sender(self, is_second: bool) -> Visitor:
        """A copy. The second user begins with the first one's ids, and without cookies."""
        if not is_second:
            return self.visitor.twin()
        return (self.second or Visitor(self.visitor.url, self.visitor.steps, self.visitor.values)).twin()

    def prepare(self) -> None:
        for step in self.plan["before"]:
            about, reply = self.about(step), self.visitor.send(step) or Reply()
            if about["writes"]:
                tell(self.visitor, step, reply)
                time.sleep(PAUSE_S)
            time.sleep(about["poll_pause_s"])
            if reply.status != about["status"] and (about["writes"] or about["gives"]) and about["status"]:
                give_up(
                    f"`{about['name']}` got {reply.status or 'no reply'}, and {about['status']} in the simulation. Is "
                    f"the instance empty? Do its secrets have asterisks in steps or in plan.json? {reply.text[:300]!r}"
                )
        for step, (reply, _) in zip(self.plan["prelude"], self.in_turn(self.plan["prelude"]), strict=True):
            if self.about(step)["writes"] and reply.status != self.about(step)["status"]:
                give_up(f"`{self.visitor.name(step)}` got {reply.status or 'no reply'} on the way to the trial")

    def submit(self, step: int, visitor: Visitor, note: str = "") -> Sent:
        """It also loads the page that follows a redirect, as a browser does."""
        reply = visitor.send(step) or Reply()
        tell(visitor, step, reply, note)
        if (page := self.about(step)["next_page"]) is not None and (reply.status or 0) // 100 == 3:
            visitor.send(page)
        return reply, visitor

    def in_turn(self, steps: list[int]) -> list[Sent]:
        sent: list[Sent] = []
        for step in steps:
            about, follows_a_job = self.about(step), bool(sent) and self.plan["has_jobs"]
            time.sleep(SETTLING_S if follows_a_job else 0)
            sent.append(self.submit(step, sent[-1][1].twin() if follows_a_job else self.sender(about["is_second"])))
            if about["leads_up"] and about["is_second"]:
                self.second = sent[-1][1]
            elif about["leads_up"]:
                self.visitor = sent[-1][1]
        return sent

    def hold(self, tracer: Tracer) -> list[Sent]:
        """A job or a request is held for some seconds, in which any second request is sent."""
        first, *later = self.plan["requests"]
        with ThreadPoolExecutor() as pool:
            sent = [pool.submit(self.submit, first, self.sender(False))]
            if tracer.has_struck.wait(self.wait_s):
                sent += [pool.submit(lambda it: self.submit(it, sent[0].result()[1].twin()), it) for it in later]
                time.sleep(HOLD_S)
            tracer.may_go_on.set()
            return [it.result() for it in sent]

    def race(self, tracer: Tracer | None) -> list[Sent]:
        """The first is held until the second has ended, or waits too. Without an aim they are sent together."""
        with ThreadPoolExecutor() as pool:
            first, second = self.plan["requests"]
            held = pool.submit(self.submit, first, self.sender(False), " (the first)")
            while tracer and not held.done() and not tracer.has_struck.wait(0.01):
                pass
            rival = pool.submit(self.submit, second, self.sender(self.about(second)["is_second"]), " (the second)")
            wait([rival], SETTLING_S)
            if tracer:
                tracer.may_go_on.set()
            return [held.result(), rival.result()]

    def with_the_fault(self, tracer: Tracer | None) -> list[Sent]:
        if tracer:
            tracer.is_armed.set()
        fault = self.plan["fault"]
        if fault == "hold" and tracer:
            sent = self.hold(tracer)
        else:
            sent = self.race(tracer) if fault == "race" else self.in_turn(self.plan["requests"])
        if tracer:
            if not tracer.has_struck.wait(self.wait_s):
                machine = self.plan["aim"]["machine"]
                give_up(f"that process has not come to `{tracer.aim.shape}`. Is it that of {machine}?")
            time.sleep(OUTAGE_S if fault == "outage" and self.plan["has_jobs"] else 0)
            tracer.is_done.set()
            print(f"The fault ({self.plan['how']}) came at: {tracer.caught}")
        if fault == "crash":
            print("That process is killed. Start it again, with its data.", flush=True)
        if tracer and fault == "crash" and self.plan["has_jobs"]:
            await_a_restart(tracer)
        for (_, visitor), step in zip(sent, self.plan["requests"], strict=True):
            self.come_back(visitor, step)
        return sent

    def come_back(self, visitor: Visitor, step: int) -> None:
        """Waits until the application serves, and takes away the messages that a page shows only once."""
        began, page = time.monotonic(), self.about(step)["next_page"]
        fault = self.plan["fault"]
        time.sleep(2 * SETTLING_S if fault == "outage" else 0)
        while fault != "race" and visitor.twin().exchange(0, "GET", "/", {}, b"").status in (None, 502, 503):
            if time.monotonic() - began > RESTART_S:
                give_up("the application has not come back")
            time.sleep(PAUSE_S)
        if page is not None:
            visitor.send(page)

    def retry(self, step: int) -> Sent:
        """As a user would, who logs in again and reloads the form if the first retry fails."""
        about, visitor = self.about(step), self.sender(self.about(step)["is_second"])
        sent = self.submit(step, visitor.twin(), " (again)")
        if sent[0].status != about["status"]:
            for earlier in self.plan["login"] * (sent[0].status in (302, 303, 401, 403, 419)) + about["forms"]:
                visitor.send(earlier)
            sent = self.submit(step, visitor, " (once more)")
        return sent

    def read(self, step: int, visitors: list[Visitor]) -> list[Reply]:
        """Once for each distinct request, since each of two racing requests may have got an id."""
        distinct = {request[1]: visitor for visitor in visitors if (request := visitor.request(step))}
        replies = []
        for visitor in distinct.values():
            reply = visitor.twin().send(step) or Reply()
            if reply.status in (302, 303, 401, 403, 419) and self.plan["fault"] == "crash":
                for earlier in self.plan["login"]:
                    visitor.send(earlier)
                reply = visitor.twin().send(step) or Reply()
            replies.append(reply)
        return replies

    def shows_the_damage(self, steps: list[int], sent: list[Sent]) -> bool:
        is_the_same, votes = True, []
        for read in self.plan["reads"]:
            pairs = [(self.about(step), visitor) for step, (_, visitor) in zip(steps, sent, strict=True)]
            own = [it for about, it in pairs if about["is_second"] == read["is_second"] and not about["leads_up"]]
            replies = self.read(read["step"], own or [self.sender(read["is_second"])])
            file = HERE / f"reply-{read['step']}{'-second-user' * read['is_second']}.txt"
            file.unlink(missing_ok=True)
            file.write_text("\n".join(reply.text for reply in replies))
            print(f"\n{self.visitor.name(read['step'])}, saved as {file.name}")
            # A read that fails lacks every value, whatever is stored.
            known = [str(self.plan["steps"][str(read["step"])]["status"]), *(sign["text"] for sign in read["signs"])]
            if odd := [reply.status or "no reply" for reply in replies if str(reply.status) not in known]:
                give_up(f"that read got {odd[0]}, and {known[0]} in the simulation")
            if read["is_sent"] and not replies:
                give_up("that read needs a value that no reply has given")
            values = [value for reply in replies for value in reply.values()]
            for sign in read["signs"]:
                count = values.count(sign["text"])
                simulated = f"{sign['damaged']} in the finding, {sign['usual']} usually"
                print(f"  {sign['text'][:60]!r}: {count} here, {simulated}")
                is_the_same &= count == sign["damaged"]
                votes += [count == sign["damaged"]] if sign["damaged"] != sign["usual"] else []
        if not is_the_same and 2 * sum(votes) > len(votes):
            give_up("most values show the damage, but not all. The others may be dates: look at the saved replies")
        return is_the_same


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("url", help="where the application listens, such as http://127.0.0.1:8080")
    parser.add_argument("--pid", type=int, help="the first process of the machine that the fault hits")
    parser.add_argument("--calm", action="store_true", help="send the same requests in turn, without the fault")
    parser.add_argument("--wait", type=float, default=60, metavar="SECONDS", help="for jobs to be retried [60]")
    arguments = parser.parse_args()
    if not arguments.url.startswith(("http://", "https://")):
        parser.error("the URL has to begin with http:// or https://")
    plan, tracer = json.loads((HERE / "plan.json").read_text()), None
    print(f"The finding: {plan['finding']}\n")
    if (aim := plan["aim"]) and not arguments.calm:
        if (arguments.pid or 0) < 2:
            parser.error(f"--pid has to name the first process of {aim['machine']}")
        tracer = Tracer(arguments.pid, Aim(plan["fault"], aim["shape"], aim["nth"], aim["port"]))
        tracer.start()
        if not tracer.is_attached.wait(PATIENCE_S) or tracer.error:
            give_up(f"cannot trace process {arguments.pid}: {tracer.error}. That usually needs root")
    trial = Trial(plan, arguments.url, arguments.wait)
    trial.prepare()
    sent = trial.in_turn(plan["usual"]) if arguments.calm else trial.with_the_fault(tracer)
    statuses = [reply.status for reply, _ in sent]
    for place in [] if arguments.calm else plan["retries"]:
        sent[place] = trial.retry(plan["requests"][place])
    if plan["has_jobs"]:
        print(f"Waiting {trial.wait_s:g} s for jobs. If a lease takes longer, raise --wait.", flush=True)
    time.sleep(trial.wait_s)
    is_damaged = trial.shows_the_damage(plan["usual" if arguments.calm else "requests"], sent)
    print()
    if not plan["is_decisive"]:
        give_up("no single value tells the damage from a correct result. Compare the saved replies with the finding")
    # A request that is refused here may rightly have no effect.
    pairs = zip(statuses, plan["acknowledged"], strict=False)
    refused = [own for own, simulated in pairs if simulated not in (None, own)]
    if is_damaged and refused and not arguments.calm:
        give_up(f"a request got {refused[0] or 'no reply'} here, and was acknowledged in the simulation")
    print("REPRODUCED: the reads show the damage." if is_damaged else "NOT REPRODUCED: the reads do not show it.")
    return int(is_damaged)


if __name__ == "__main__":
    sys.exit(main())
