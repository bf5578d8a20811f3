//! The result as a picture: a bar for each limiter under each load, without former builds.

use std::fmt::Write as _;

use crate::report::Report;
use crate::row::{Row, Version};

const WIDTH: f64 = 860.0;
const MARGIN: f64 = 8.0;
const ROW: f64 = 18.0;

/// Where the bars begin, and the length of the longest one of a load.
const BARS: f64 = 235.0;
const LONGEST_BAR: f64 = 290.0;

/// Where the column of ratios begins.
const RATIOS: f64 = 610.0;

const AHEAD: &str = "#2563a8";
const BEHIND: &str = "#c8590a";
const OTHER: &str = "#b8bec6";

/// Draws the figure that each load compares as an SVG.
pub fn draw(report: &Report) -> String {
    let mut chart = Chart { elements: String::new(), y: ROW };
    chart.legend();
    for mut rows in report.rows_by_load() {
        let load = rows[0].load;
        rows.retain(|row| row.version == Version::Now);
        chart.y += 1.7 * ROW;
        let title = format!("{}: {}", load.name, load.figure.description());
        chart.text(MARGIN, " font-weight=\"bold\"", &title);
        let most = rows.iter().map(|&row| report.median(row, load.figure)).fold(0.0, f64::max);
        for row in rows {
            chart.y += ROW;
            chart.row(report, row, most);
        }
    }
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {:.0}\" \
         font-family=\"sans-serif\" font-size=\"13\">\n<rect width=\"100%\" height=\"100%\" \
         fill=\"#fff\"/>\n{}</svg>\n",
        chart.y + ROW,
        chart.elements
    )
}

struct Chart {
    elements: String,
    /// The baseline of the line that is being drawn.
    y: f64,
}

impl Chart {
    fn legend(&mut self) {
        for (x, color, meaning) in [
            (MARGIN, OTHER, "Other limiters"),
            (BARS, AHEAD, "Turnstile"),
            (BARS + 130.0, BEHIND, "Turnstile, behind the peer that is named on the right"),
        ] {
            self.bar(x, 12.0, color);
            self.text(x + 18.0, "", meaning);
        }
    }

    /// Draws a row with its ratio to its main peer. `most` is the value of the longest bar.
    fn row(&mut self, report: &Report, row: Row, most: f64) {
        let figure = row.load.figure;
        let peer = report.ratios(row).find(|(peer, _)| peer.version == Version::Now);
        let color = match peer {
            Some((_, ratio)) if figure.is_worse(ratio.median) => BEHIND,
            _ if row.limiter.is_turnstile() => AHEAD,
            _ => OTHER,
        };
        let value = report.median(row, figure);
        let length = (LONGEST_BAR * value / most).max(1.0);
        self.text(MARGIN, "", row.limiter.name());
        self.bar(BARS, length, color);
        self.text(BARS + length + 6.0, "", &figure.format(value));
        if let Some((peer, ratio)) = peer {
            let text = format!("{:.2} × {}", ratio.median, peer.limiter.name());
            self.text(RATIOS, &format!(" fill=\"{color}\""), &text);
        }
    }

    fn bar(&mut self, x: f64, length: f64, color: &str) {
        // Writing to a string does not fail.
        let _ = writeln!(
            self.elements,
            "<rect x=\"{x}\" y=\"{:.0}\" width=\"{length:.0}\" height=\"12\" fill=\"{color}\"/>",
            self.y - 10.0
        );
    }

    fn text(&mut self, x: f64, attributes: &str, text: &str) {
        let y = self.y;
        let _ =
            writeln!(self.elements, "<text x=\"{x:.0}\" y=\"{y:.0}\"{attributes}>{text}</text>");
    }
}
