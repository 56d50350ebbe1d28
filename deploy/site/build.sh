#!/bin/sh
# Builds the documentation site in artifacts/site. A broken link fails the build.
# Needs either mkdocs on the PATH with the packages in requirements.txt, or Python 3.9 or later to install them in a virtual environment.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
if ! command -v mkdocs > /dev/null; then
  tools=$here/../../artifacts/site-tools
  if [ ! -x "$tools/bin/mkdocs" ]; then
    python3 -m venv "$tools"
    "$tools/bin/pip" install --quiet -r "$here/requirements.txt"
  fi
  PATH=$tools/bin:$PATH
fi

# NO_MKDOCS_2_WARNING hides the theme's notice about MkDocs 2, which does not affect the pinned version.
NO_MKDOCS_2_WARNING=1 PYTHONDONTWRITEBYTECODE=1 mkdocs build --strict --config-file "$here/mkdocs.yml"
