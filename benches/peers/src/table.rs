//! The result as text: the figures of each row, and its ratios to its peers and its former build.

use std::fmt;

use crate::report::{Report, Spread};
use crate::row::{Row, Version};
use crate::sample::Figure;

pub struct Table<'a>(pub &'a Report);

impl fmt::Display for Table<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for rows in self.0.rows_by_load() {
            let load = rows[0].load;
            let ratio = format!("ratio of {}", load.figure.description());
            let figures = load.figures();
            line(f, load.name, figures, |figure| figure.heading().to_owned(), &ratio)?;
            for row in rows {
                let cell = |figure: Figure| figure.format(self.0.median(row, figure));
                let mut ratios =
                    self.0.ratios(row).map(|(reference, spread)| ratio_text(reference, spread));
                line(f, &row.name(), figures, cell, &ratios.next().unwrap_or_default())?;
                ratios.try_for_each(|ratio| line(f, "", figures, |_| String::new(), &ratio))?;
            }
            writeln!(f)?;
        }
        Ok(())
    }
}

fn ratio_text(reference: Row, Spread { median, low, high, rounds }: Spread) -> String {
    let name = match reference.version {
        Version::Now => reference.limiter.name().to_owned(),
        Version::Before(index) => format!("before {}", index + 1),
    };
    format!("{median:.2} ({low:.2} to {high:.2}, n = {rounds}) × {name}")
}

fn line(
    f: &mut fmt::Formatter<'_>,
    name: &str,
    figures: &[Figure],
    cell: impl Fn(Figure) -> String,
    ratio: &str,
) -> fmt::Result {
    let pad = |&figure: &Figure| format!("{:>1$}", cell(figure), figure.heading().len() + 2);
    let line = format!("{name:41}{}   {ratio}", figures.iter().map(pad).collect::<String>());
    writeln!(f, "{}", line.trim_end())
}
