"""Hunts of each bug from several first seeds, since the cost of a single hunt is largely luck."""

from statistics import geometric_mean

from hunt import Result

# A job of CI may begin anywhere, so only two of them are the first of a family.
FIRST_SEEDS = (0, 1_000_003, 20_000_500, 300_000_011, 4_000_000_019)
BUDGET = 15
HEADING = "| bug | found | seeds | CPU s | baseline, found | seeds | CPU s | ratio |\n|---|--:|--:|--:|--:|--:|--:|--:|"
# CPU time is counted in ticks, and a geometric mean takes no zero.
TICK = 0.01

# A hunt, and the same hunt of the baseline.
Pair = tuple[Result, Result]


def paired(results: list[Result], baseline: list[Result]) -> list[Pair]:
    """Finds within different budgets cannot be compared."""
    before = {(it.name, it.first_seed, it.budget): it for it in baseline}
    return [(it, other) for it in results if (other := before.get((it.name, it.first_seed, it.budget)))]


def cost(result: Result) -> float:
    return result.budget if result.seed is None else max(result.cpu_seconds, TICK)


def ratio(pairs: list[Pair]) -> str:
    return f"{geometric_mean(cost(now) / cost(before) for now, before in pairs):.2f}" if pairs else "none"


def finds(results: list[Result]) -> str:
    return f"{sum(it.seed is not None for it in results)} of {len(results)}"


def cells(results: list[Result]) -> list[str]:
    if not results:
        return ["", "", ""]
    seeds, seconds = geometric_mean(max(it.runs, 1) for it in results), geometric_mean(map(cost, results))
    return [finds(results) + ", ERROR" * any(it.error for it in results), f"{seeds:.1f}", f"{seconds:.2f}"]


def row(results: list[Result], baseline: list[Result]) -> str:
    """The geometric means of one bug's hunts. A miss counts with its budget, and with the seeds that it has run."""
    pairs = paired(results, baseline)
    return f"| {' | '.join([results[0].name, *cells(results), *cells([it for _, it in pairs]), ratio(pairs)])} |"


def sums(results: list[Result], baseline: list[Result]) -> list[str]:
    found, seeds, seconds = cells(results)
    own = f"{found} found; geometric means, with misses at the budget: {seeds} seeds, {seconds} CPU s"
    if not (pairs := paired(results, baseline)):
        return [own, "the baseline has no hunt with the same bug, first seed and budget"]
    both = [pair for pair in pairs if all(it.seed is not None for it in pair)]
    now, before = finds([it for it, _ in pairs]), finds([it for _, it in pairs])
    return [
        own,
        f"hunts that the baseline has too: {now} found, and by the baseline {before}",
        f"ratio of the geometric means of CPU time, with misses at the budget: {ratio(pairs)}",
        f"the same over the {len(both)} hunts that both found: {ratio(both)}",
    ]
