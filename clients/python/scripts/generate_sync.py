"""Generates the blocking API in src/lockservice/_sync from the asyncio API in src/lockservice/_async.

Run it after every change to _async. With --check it only reports files that are out of date.
"""

import re
import sys
from pathlib import Path

PACKAGE = Path(__file__).parents[1] / "src" / "lockservice"

HANDWRITTEN = {"__init__.py", "consumer.py", "leader.py", "runtime.py"}
"""Modules in which threads and tasks differ in more than syntax."""

SUBSTITUTIONS = [
    (r"\basync (def|with|for)\b", r"\1"),
    (r"\bawait ", ""),
    (r"__a(enter|exit)__", r"__\1__"),
    (r"AsyncGenerator\[(.*), None\]", r"Generator[\1, None, None]"),
    (r"Awaitable\[(\w+)\]", r"\1"),
    (r"\bAwaitable, ", ""),
    (r"\bAsync(?=[A-Z])", ""),
    (r"\bimport asyncio\b", "import threading"),
    (r"\basyncio\.Event\b", "threading.Event"),
]


def generate(source: Path) -> str:
    text = source.read_text("utf-8")
    for pattern, replacement in SUBSTITUTIONS:
        text = re.sub(pattern, replacement, text)
    return f"# Generated from _async/{source.name} by scripts/generate_sync.py. Do not edit.\n{text}"


def main() -> int:
    stale = []
    for source in sorted((PACKAGE / "_async").glob("*.py")):
        if source.name in HANDWRITTEN:
            continue
        target, text = PACKAGE / "_sync" / source.name, generate(source)
        if "--check" not in sys.argv:
            target.write_text(text, "utf-8")
        elif not target.exists() or target.read_text("utf-8") != text:
            stale.append(target.name)
    if stale:
        print(f"Out of date: {', '.join(stale)}. Run tests/regenerate.sh in the repository root.")
    return 1 if stale else 0


if __name__ == "__main__":
    sys.exit(main())
