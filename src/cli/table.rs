//! Formats text in columns.

use comfy_table::{CellAlignment, Table, presets};

/// The number of spaces between columns.
const GAP: u16 = 2;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Row<const COLUMNS: usize> {
    /// One cell for each column.
    Full([String; COLUMNS]),
    /// Cells for the first columns, and a text that spans the others.
    Remark(Vec<String>, String),
}

/// Formats a table with two spaces between columns. The columns from `numbers` on are
/// right-aligned.
pub fn table<const COLUMNS: usize>(
    head: [&str; COLUMNS],
    numbers: usize,
    rows: &[Row<COLUMNS>],
) -> String {
    let cells = rows.iter().map(|row| match row {
        Row::Full(cells) => cells.to_vec(),
        Row::Remark(cells, _) => cells.clone(),
    });
    let table = layout(std::iter::once(head.map(str::to_owned).to_vec()).chain(cells), numbers);
    let widths = table.column_max_content_widths();
    // The library has no cells that span columns, so a remark is appended to its line.
    let finish = |(line, row): (String, Option<&Row<COLUMNS>>)| {
        let line = line.trim_end();
        let Some(Row::Remark(cells, remark)) = row else { return format!("{line}\n") };
        let before = widths.iter().take(cells.len());
        let start = before.map(|width| usize::from(*width) + usize::from(GAP)).sum();
        format!("{}{remark}\n", console::pad_str(line, start, console::Alignment::Left, None))
    };
    table.lines().zip(std::iter::once(None).chain(rows.iter().map(Some))).map(finish).collect()
}

/// Like [`table`], for lines that have no heading or a varying number of columns.
pub fn columns(lines: impl IntoIterator<Item = Vec<String>>, numbers: usize) -> String {
    layout(lines, numbers).trim_fmt() + "\n"
}

fn layout(lines: impl IntoIterator<Item = Vec<String>>, numbers: usize) -> Table {
    let mut table = Table::new();
    table.load_style(presets::NOTHING).add_rows(lines);
    for (index, column) in table.column_iter_mut().enumerate() {
        column.set_padding((0, GAP));
        if index >= numbers {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_fit_their_cells_and_a_remark_spans_the_rest() {
        let cells = |cells: [&str; 2]| cells.map(str::to_owned);
        let rows = [
            Row::Full(cells(["é", "1"])),
            Row::Full(cells(["long name", "1000"])),
            Row::Remark(vec!["x".to_owned()], "is gone".to_owned()),
        ];
        assert_eq!(
            table(["name", "n"], 1, &rows),
            "name          n\né             1\nlong name  1000\nx          is gone\n"
        );
    }
}
