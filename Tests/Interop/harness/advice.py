"""Finds the command that a message advises."""
import re
import shlex


def advised(text: str, subcommand: str, index: int = 0) -> list[str]:
    """Returns the words after `aviary` of a command in the text. It ends with its sentence, its line or a comment."""
    found = re.findall(rf"aviary ({subcommand}\b.*?)(?:\. |   #| \(|$)", text, re.MULTILINE)
    assert found, f"no advice to type 'aviary {subcommand}' in:\n{text}"
    return shlex.split(found[index])
