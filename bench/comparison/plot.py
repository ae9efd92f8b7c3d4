"""Draws ratios of rates as SVG, with a line for each row, a mark for each store, and a logarithmic axis."""

import math
from html import escape

WIDTH, LEFT, RIGHT, LINE = 800, 290, 30, 22
LEGEND_COLUMNS = 4
# The palette of Okabe and Ito, which people with colour blindness can tell apart. The shapes differ too.
COLOURS = ("#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#000")
SHAPES = ("m-5 0a5 5 0 1 0 10 0a5 5 0 1 0-10 0", "m-4-4h8v8h-8z", "m0-6 6 10h-12z", "m0-6 6 6-6 6-6-6z")


def draw(first: str, ratios: dict[str, dict[str, float]]) -> str:
    """`ratios` maps the title of each row to the other stores, and each of those to the rate of `first` divided by its own."""
    stores = list(dict.fromkeys(store for row in ratios.values() for store in row))
    powers = [math.log2(ratio) for row in ratios.values() for ratio in row.values()]
    low, high = math.floor(min([-1, *powers])), math.ceil(max([1, *powers]))
    top = LINE * (1 + math.ceil(len(stores) / LEGEND_COLUMNS))
    bottom = top + LINE * len(ratios)

    def position(power: float) -> float:
        return LEFT + (WIDTH - LEFT - RIGHT) * (power - low) / (high - low)

    parts = ['<rect width="100%" height="100%" fill="#fff"/>']
    for number, store in enumerate(stores):
        line, column = divmod(number, LEGEND_COLUMNS)
        left, y = 20 + column * WIDTH / LEGEND_COLUMNS, LINE * (line + 0.7)
        parts += [_mark(number, left, y), _text(left + 12, y, store, "start")]
    for power in range(low, high + 1):
        x = position(power)
        parts.append(f'<path d="M{x:.0f} {top - LINE // 2}V{bottom - LINE // 2}" stroke="{"#ccc" if power else "#000"}"/>')
        parts.append(_text(x, bottom, f"{2**power:g}", "middle"))
    for line, (title, row) in enumerate(ratios.items()):
        y = top + LINE * line
        parts += [_text(LEFT - 14, y, title, "end"), f'<path d="M{LEFT} {y}H{WIDTH - RIGHT}" stroke="#eee"/>']
        parts += [_mark(stores.index(store), position(math.log2(ratio)), y) for store, ratio in row.items()]
    caption = f"The rate of {first} as a multiple of each store's. Right of 1, {first} is faster."
    parts.append(_text(WIDTH - RIGHT, bottom + LINE, caption, "end"))
    head = f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {bottom + 2 * LINE}" font-family="sans-serif" font-size="13">'
    return "\n".join([head, *parts, "</svg>\n"])


def _mark(store: int, x: float, y: float) -> str:
    return f'<path d="M{x:.0f} {y:.0f}{SHAPES[store % len(SHAPES)]}" fill="{COLOURS[store % len(COLOURS)]}"/>'


def _text(x: float, y: float, text: str, anchor: str) -> str:
    return f'<text x="{x:.0f}" y="{y + 4:.0f}" text-anchor="{anchor}">{escape(text)}</text>'
