"""The rules for every command, as functions of what an independent client has seen. Each returns its violations."""
from dataclasses import dataclass

# A second call of these must change nothing. All other commands name an action, or only look.
GOALS = ("apply", "scale", "replace", "remove", "start", "stop", "leader", "up", "down", "attach", "supervise")
Words = tuple[str, ...]


@dataclass(frozen=True)
class Sight:
    """What the servers have said about themselves."""

    voters: frozenset[int]
    serving: frozenset[int]
    leader: int | None
    # Changes with each change of the members.
    version: str

    @property
    def has_majority(self) -> bool:
        return len(self.serving & self.voters) * 2 > len(self.voters)


def named(words: Words) -> set[int]:
    """The numbers before the first option."""
    options = [index for index, word in enumerate(words) if word.startswith("-")]
    return {int(word) for word in words[:min(options, default=len(words))] if word.isdigit()}


def second_call(first: Sight, code: int, second: Sight) -> list[str]:
    """Rule 1: typing a command twice has the same effect as typing it once."""
    is_same = (first.voters, first.version) == (second.voters, second.version)
    return [f"the second call exits with {code}"] * (code != 0) + [f"the second call has changed {first} to {second}"] * (not is_same)


def goal(words: Words, before: Sight, after: Sight) -> list[str]:
    """Rule 2: exit code 0 means that the goal holds."""
    ids = named(words)
    holds = {
        "remove": not ids & after.voters and len(after.voters) == len(before.voters - ids),
        "replace": not ids & after.voters and len(after.voters) == len(before.voters) and after.voters - before.voters <= after.serving,
        "scale": {len(after.voters)} == ids,
        "start": ids <= after.serving or not before.has_majority,
        "restart": ids <= after.serving,
        "stop": not ids & after.serving,
        "leader": {after.leader} == ids,
        "up": after.has_majority and after.voters <= after.serving,
        "down": not after.serving,
    }
    return [f"the goal does not hold: {after}"] * (not holds.get(words[0], True))


def majority(words: Words, before: Sight, after: Sight) -> list[str]:
    """Rule 3: no command takes away the majority unless the operator asks for that."""
    is_asked = words[0] == "down" or "--accept-outage" in words
    return [f"the majority is gone: {after}"] * (before.has_majority and not after.has_majority and not is_asked)


def stopped_servers(stopped: set[int], after: Sight) -> list[str]:
    """Rule 4: a server that the operator has stopped stays stopped."""
    return [f"server {number} serves, although it was stopped" for number in stopped & after.serving]


def status(said: dict, sight: Sight) -> list[str]:
    """Rule 5: a status reports only what has been proved."""
    claimed = {row["id"] for row in said["servers"] if row["mode"]}
    spare = len(sight.serving & sight.voters) - len(sight.voters) // 2 - 1
    return ([f"status says that server {number} serves" for number in claimed - sight.serving]
            + [f"status says that {said['quorum']['mayFail']} may fail: {sight}"] * ((said["quorum"]["mayFail"] or 0) > max(spare, 0)))
