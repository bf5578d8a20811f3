//! The text of variables, and the small kinds of values.

use crate::engine::model::spelling::duration;

/// Removes the byte order mark that a body of JSON may have.
pub fn without_mark(bytes: &[u8]) -> &[u8] {
    bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes)
}

/// Removes the spaces and quotes around a value. Files of variables keep the quotes for Docker and
/// Kubernetes, but not for a shell.
pub fn unquoted(text: &str) -> &str {
    let text = text.trim();
    let within = |quote: char| text.strip_prefix(quote)?.strip_suffix(quote);
    within('"').or_else(|| within('\'')).unwrap_or(text)
}

/// The value of a variable. An empty one is not set, because templates leave unused ones empty.
///
/// # Errors
/// The value, if it is not UTF-8.
pub fn variable(name: &str) -> Result<Option<String>, std::ffi::OsString> {
    let value = std::env::var_os(name).unwrap_or_default().into_string()?;
    Ok(Some(unquoted(&value).to_owned()).filter(|value| !value.is_empty()))
}

/// The entries of a list, which commas or line ends separate.
pub fn list(text: &str) -> impl Iterator<Item = &str> {
    text.split([',', '\n']).map(str::trim).filter(|entry| !entry.is_empty())
}

/// Parses a number of bytes, such as `1048576`, `512MiB`, `512Mi` or `1 GB`.
pub fn size(text: &str) -> Option<u64> {
    let text = text.trim();
    let (number, unit) =
        text.split_at(text.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(text.len()));
    let bytes_each: u64 = match unit.trim_start().to_ascii_lowercase().as_str() {
        "" | "b" => 1,
        "kb" => 1_000,
        "mb" => 1_000_000,
        "gb" => 1_000_000_000,
        "ki" | "kib" => 1 << 10,
        "mi" | "mib" => 1 << 20,
        "gi" | "gib" => 1 << 30,
        _ => return None,
    };
    number.parse::<u64>().ok()?.checked_mul(bytes_each)
}

/// Parses requests per second, such as `100`, `0.5`, `100/s` or `6000 per minute`.
///
/// # Errors
/// The rule that `text` violates.
pub fn rate(text: &str) -> Result<f64, &'static str> {
    let parts = text.split_once('/').or_else(|| text.split_once(" per "));
    let (count, time) = parts.map_or((text, "1"), |(count, time)| (count, time.trim()));
    let one = if time.starts_with(char::is_alphabetic) { "1" } else { "" };
    let time = duration(&format!("{one}{time}")).ok().filter(|time| !time.is_zero());
    let count = count.trim().replace('_', "").parse::<f64>().ok();
    let rate = count.zip(time).map(|(count, time)| count / time.as_secs_f64());
    rate.ok_or("it must be requests per second or per another time, such as 100, 100/s or 30/min")
}

/// Parses a part of a whole, such as `0.8` or `80%`.
///
/// # Errors
/// The rule that `text` violates.
pub fn part(text: &str) -> Result<f64, &'static str> {
    let (number, whole) =
        text.trim().strip_suffix('%').map_or((text, 1.0), |percent| (percent, 100.0));
    let part = number.trim().parse::<f64>().map(|number| number / whole);
    part.map_err(|_| "it must be a part, such as 0.8 or 80%")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_values_are_read_in_their_usual_spellings() {
        assert_eq!(["0.5", "1/2s", "30 per min"].map(rate), [Ok(0.5); 3]);
        assert!(["", "1/", "1/0s", "1/s:pace", "fast"].into_iter().all(|text| rate(text).is_err()));
        assert_eq!(["0.5", " 50 % "].map(part), [Ok(0.5); 2]);
        assert_eq!(list(" a, b ,\nc,").collect::<Vec<_>>(), ["a", "b", "c"]);
        assert_eq!([" 'a' ", "\"a\"", "'a", "'"].map(unquoted), ["a", "a", "'a", "'"]);
        assert_eq!(["1", "Off", "2"].map(crate::spelling::switch), [Some(true), Some(false), None]);
        assert_eq!(
            ["7", "2 KiB", "1GB", "1G"].map(size),
            [Some(7), Some(2048), Some(1_000_000_000), None]
        );
    }
}
