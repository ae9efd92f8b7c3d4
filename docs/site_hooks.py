"""A hook of MkDocs: replaces `<!-- generated: NAME -->` in a page by the reference that docs/reference.sh has written."""

import re
from pathlib import Path

REFERENCES = Path(__file__).resolve().parent.parent / "target" / "reference"
MARKER = re.compile(r"^<!-- generated: (\w+) -->$", re.MULTILINE)


def on_page_markdown(markdown: str, **_: object) -> str:
    return MARKER.sub(lambda marker: (REFERENCES / f"{marker[1]}.md").read_text(encoding="utf-8"), markdown)
