"""The structure of the package."""

import ast
import graphlib
import importlib.util
import subprocess
import sys

from .support import ROOT


def test_generated_blocking_api_is_up_to_date() -> None:
    subprocess.run([sys.executable, str(ROOT / "scripts" / "generate_sync.py"), "--check"], check=True)


def test_modules_have_no_import_cycles() -> None:
    imports: dict[str, set[str]] = {}
    for path in (ROOT / "src").glob("lockservice/**/*.py"):
        parts = path.relative_to(ROOT / "src").with_suffix("").parts
        imported = imports[".".join(parts)] = set()
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(node, ast.ImportFrom) and node.level:
                for module in [node.module] if node.module else [alias.name for alias in node.names]:
                    imported.add(importlib.util.resolve_name("." * node.level + module, ".".join(parts[:-1])))
    assert "lockservice._sync.session" in imports["lockservice._sync.client"]
    graphlib.TopologicalSorter(imports).prepare()
