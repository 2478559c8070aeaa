"""The end of a run: the failures, the slowest tests, and the time of each stage."""
from __future__ import annotations

import re
import time

from .stages import Stage, minutes, say

SHOWN_LINES = 300


def failures(stage: Stage) -> str:
    """What a person needs of a stage that has failed."""
    lines = stage.output.splitlines()
    wanted = [line for line in lines if re.search(r"✘|error:", line)] if stage.name in ("unit", "simulations") else []
    start = next((number for number, line in enumerate(lines) if re.match(r"=+ (FAILURES|ERRORS) =+", line)), max(0, len(lines) - 60))
    names = [line for line in lines[start + SHOWN_LINES:] if re.match(r"(FAILED|ERROR) \S+::", line)]
    return "\n".join(line[:1000] for line in (wanted or lines[start:])[:SHOWN_LINES] + names)


def counts(stage: Stage) -> str:
    """The numbers in the closing line of pytest or of Swift Testing."""
    closing = re.findall(r"^=+ .* in [\d.]+s.*=$|Test run with \d+ tests?", stage.output, re.MULTILINE)[-1:]
    found = re.findall(r"\d+ (?:passed|failed|skipped|errors?|tests?)", "".join(closing))
    return f" ({', '.join(found)})" if found else ""


def show(plan: list[Stage]) -> bool:
    """Prints the report, and returns whether the run has passed."""
    failed = [stage for stage in plan if stage.result == "FAILED"]
    for stage in failed:
        say(f"\n==== {stage.name}, from {stage.log} ====\n{failures(stage)}")
    times = [(float(seconds), name) for stage in plan
             for seconds, name in re.findall(r"^([\d.]+)s (?:call|setup) +(\S.*)$", stage.output, re.MULTILINE)]
    if times:
        say("\nSlowest tests:")
    for seconds, name in sorted(times, reverse=True)[:10]:
        say(f"{seconds:7.1f} s  {name}")
    say("\nStages:")
    for stage in plan:
        say(f"{minutes(stage.seconds):>7}    {stage.name}: {stage.result}{counts(stage)}")
    now = time.monotonic()
    began = min((stage.began for stage in plan if stage.began), default=now)
    built = max([began, *(stage.began + stage.seconds for stage in plan if stage.is_build)])
    say(f"{minutes(now - began):>7}    in all, {minutes(now - built)} of it after the builds: {'FAILED' if failed else 'passed'}")
    return not failed
