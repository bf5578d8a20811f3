//! The result as text: the figures of each row, and its ratios to its peers and its former build.

use std::fmt;

use crate::report::{Report, Spread};
use crate::row::{Row, Version};
use crate::sample::Figure;

const COLUMNS: [Figure; 3] = [Figure::Rate, Figure::MedianWait, Figure::ProcessorTime];

pub struct Table<'a>(pub &'a Report);

impl fmt::Display for Table<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for rows in self.0.rows_by_load() {
            let load = rows[0].load;
            let ratio = format!("ratio of {}", load.figure.description());
            line(f, load.name, ["decisions/s", "median wait", "CPU of servers"], &ratio)?;
            for row in rows {
                let cells = COLUMNS.map(|figure| figure.format(self.0.median(row, figure)));
                let mut ratios = self.0.ratios(row).map(ratio_text);
                let first = ratios.next().unwrap_or_default();
                line(f, &row.name(), cells.each_ref().map(String::as_str), &first)?;
                ratios.try_for_each(|ratio| line(f, "", [""; 3], &ratio))?;
            }
            writeln!(f)?;
        }
        Ok(())
    }
}

fn ratio_text((reference, Spread { median, least, most }): (Row, Spread)) -> String {
    let name = match reference.version {
        Version::Now => reference.limiter.name(),
        Version::Before => "before",
    };
    format!("{median:.2} ({least:.2} to {most:.2}) × {name}")
}

fn line(f: &mut fmt::Formatter<'_>, name: &str, cells: [&str; 3], ratio: &str) -> fmt::Result {
    let [rate, wait, processor] = cells;
    let line = format!("{name:41}{rate:>12}{wait:>13}{processor:>16}   {ratio}");
    writeln!(f, "{}", line.trim_end())
}
