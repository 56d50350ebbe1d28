"""MkDocs hooks that add the pages outside docs/ to the site and adapt GitHub-flavored Markdown."""
import pathlib
import posixpath
import re

from mkdocs.structure.files import File

ROOT = pathlib.Path(__file__).parents[2]

# Files outside docs/, and their paths in the site. The index of docs/ is renamed too, because the README of the project is the home page.
ELSEWHERE = {
    "README.md": "index.md",
    "docs/README.md": "contents.md",
    "ARCHITECTURE.md": "architecture.md",
    "src/LockService.Api/README.md": "architecture-api.md",
    "src/LockService.Api/Limits/README.md": "architecture-admission.md",
    "src/LockService.Recipes/README.md": "architecture-recipes.md",
    "src/LockService.Recipes.Preview/README.md": "architecture-previews.md",
    "src/LockService.Store/README.md": "architecture-store.md",
    "src/LockService.EmbeddedStore/README.md": "architecture-embedded-store.md",
    "CHANGELOG.md": "changelog.md",
    "LICENSE": "license.md",
    "THIRD-PARTY-NOTICES.txt": "third-party-notices.txt",
    "examples/README.md": "examples.md",
    "clients/README.md": "client-rules.md",
    "clients/java/README.md": "java-client.md",
    "clients/python/README.md": "python-client.md",
    "clients/typescript/README.md": "typescript-client.md",
    "clients/go/README.md": "go-client.md",
    "tests/verification/LockService.Verification.Tests/Faults/README.md": "fault-tests.md",
    "tests/verification/LockService.Simulation/README.md": "simulation.md",
    "openapi.yaml": "openapi.yaml",
    "deploy/site/site.css": "site.css",
}
CODE = re.compile(r"^(```.*?^```)$", re.MULTILINE | re.DOTALL)
COMMENT = re.compile(r"^<!--.*-->\n", re.MULTILINE)
LINK = re.compile(r"\[((?:[^\[\]]|\[[^\]]*\])*)\]\((?!\w+:|#)([^)#\s]*)(#[^)\s]*)?\)")
# A paragraph line directly before a list or table. MkDocs needs a blank line there, and GitHub does not.
BEFORE_BLOCK = re.compile(r"^((?![-*] |[|#\s]|\d+\. ).+\n)(?=[-*] |\d+\. |\|)", re.MULTILINE)


def on_files(files, config):
    files.remove(files.get_file_from_path("README.md"))
    for source, name in ELSEWHERE.items():
        files.append(File.generated(config, name, abs_src_path=str(ROOT / source)))
    return files


def on_page_markdown(markdown, page, **_):
    name = page.file.src_uri
    source = next((path for path, other in ELSEWHERE.items() if other == name), f"docs/{name}")
    parts = CODE.split(markdown)
    parts[::2] = [BEFORE_BLOCK.sub(r"\1\n", LINK.sub(lambda link: moved(link, source, name), COMMENT.sub("", part))) for part in parts[::2]]
    return "".join(parts)


def moved(link, source, name):
    """Rewrites a link for the site. A link to a file that is not in the site, such as source code, becomes plain text."""
    text, path, anchor = link.groups()
    target = posixpath.normpath(posixpath.join(posixpath.dirname(source), path))
    there = ELSEWHERE.get(target, target[5:] if target.startswith("docs/") and (ROOT / target).is_file() else None)
    return f"[{text}]({posixpath.relpath(there, posixpath.dirname(name))}{anchor or ''})" if there else text
