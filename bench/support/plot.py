"""Draws the bar chart of the README, which compares casty with other libraries."""

import html

WIDTH, LABELS, BARS, LINE, BAR = 720, 110, 520, 18, 12
# A transparent background, with colors that are readable on white and on black.
STYLE = """<style>
text { font: 13px system-ui, sans-serif; fill: #1f2328 }
.title { font-weight: 600 }
.casty { fill: #1a9e6b }
.other { fill: #8b949e }
@media (prefers-color-scheme: dark) { text { fill: #e6edf3 } }
</style>"""


def text(x, y, words, kind="", anchor="start"):
    place = f'x="{x}" y="{y}" text-anchor="{anchor}"'
    return f'<text class="{kind}" {place}>{html.escape(words)}</text>'


def add_chart(parts, top, title, groups):
    """`groups`: (label, [(library, value, text of the value)...]), all values in one unit."""
    greatest = max(value for _, bars in groups for _, value, _ in bars)
    parts.append(text(0, top + 16, title, "title"))
    y = top + 30
    for label, bars in groups:
        y += LINE
        parts.append(text(0, y, label))
        y += 6
        for library, value, shown in bars:
            kind = "casty" if library == "casty" else "other"
            width = max(BARS * value / greatest, 1)
            parts.append(text(LABELS - 8, y + BAR - 1, library, anchor="end"))
            parts.append(
                f'<rect class="{kind}" x="{LABELS}" y="{y}" width="{width:.1f}" height="{BAR}"/>'
            )
            parts.append(text(round(LABELS + width + 6), y + BAR - 1, shown))
            y += LINE
    return y


def plot(charts):
    """`charts`: {title: groups}. Each chart has its own scale."""
    parts, y = [], -LINE
    for title, groups in charts.items():
        y = add_chart(parts, y + LINE, title, groups)
    title = ". ".join(charts)
    head = f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {y + 4}" role="img">'
    return "\n".join([head, f"<title>{html.escape(title)}</title>", STYLE, *parts, "</svg>"]) + "\n"
