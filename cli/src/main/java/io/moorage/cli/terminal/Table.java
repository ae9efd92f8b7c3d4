package io.moorage.cli.terminal;

import java.util.ArrayList;
import java.util.List;

/** Formats rows as columns, each as wide as its longest cell. Cells are escaped by {@link TerminalText}. */
public final class Table {
    private final List<String[]> rows = new ArrayList<>();

    public Table row(Object... cells) {
        String[] row = new String[cells.length];
        for (int i = 0; i < cells.length; i++) {
            row[i] = TerminalText.escape(String.valueOf(cells[i]));
        }
        rows.add(row);
        return this;
    }

    @Override
    public String toString() {
        int columns = rows.stream().mapToInt(r -> r.length).max().orElse(0);
        int[] widths = new int[columns];
        for (String[] row : rows) {
            for (int i = 0; i < row.length; i++) {
                widths[i] = Math.max(widths[i], row[i].length());
            }
        }
        StringBuilder text = new StringBuilder();
        for (String[] row : rows) {
            // A line ends with its last cell, which keeps spaces of its own.
            int padding = 0;
            for (int i = 0; i < row.length; i++) {
                if (!row[i].isEmpty()) {
                    text.append(" ".repeat(padding)).append(row[i]);
                    padding = 0;
                }
                padding += widths[i] - row[i].length() + 2;
            }
            text.append('\n');
        }
        return text.toString();
    }
}
