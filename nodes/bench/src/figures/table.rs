//! The final table of results.

use seedstorm_console::println;

/// Somebody measured in turn with ours.
#[derive(Clone, Copy, Debug)]
pub(super) enum Peer {
    /// Another system.
    Rival,
    /// The other binary.
    Other,
}

/// Which side of the bar is the good one.
#[derive(Clone, Copy, Debug)]
pub(super) enum Bar {
    AtLeast(f64),
    LessThan(f64),
    AtMost(f64),
    /// This many times the peer's figure.
    AtLeastTimes(f64, Peer),
    AtMostTimes(f64, Peer),
}

/// Another system's figure, of the same runs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rival {
    pub name: &'static str,
    pub figure: f64,
}

/// One figure.
#[derive(Clone, Debug)]
pub(super) struct Row {
    pub name: &'static str,
    pub unit: &'static str,
    pub ours: f64,
    pub bar: Bar,
    /// The lowest and the highest of several runs, whose median is `ours`.
    pub spread: Option<[f64; 2]>,
    /// Of another system, in turn.
    pub rival: Option<Rival>,
    /// Of another binary `node`, in turn.
    pub other: Option<f64>,
    /// What is known of others, from elsewhere.
    pub peer: &'static str,
    /// Something that makes the figure worthless, whatever it is.
    pub spoiled: Option<String>,
}

impl Row {
    /// A figure with nothing beside it.
    pub fn new(name: &'static str, unit: &'static str, ours: f64, bar: Bar) -> Self {
        Row { name, unit, ours, bar, spread: None, rival: None, other: None, peer: "", spoiled: None }
    }

    /// Unknown where the bar is a peer's that was not measured.
    pub fn reached(&self) -> Option<bool> {
        let of = |peer| match peer {
            Peer::Rival => self.rival.map(|rival| rival.figure),
            Peer::Other => self.other,
        };
        let over = match self.bar {
            Bar::AtLeast(bar) => self.ours >= bar,
            Bar::LessThan(bar) => self.ours < bar,
            Bar::AtMost(bar) => self.ours <= bar,
            Bar::AtLeastTimes(times, peer) => self.ours >= times * of(peer)?,
            Bar::AtMostTimes(times, peer) => self.ours <= times * of(peer)?,
        };
        Some(over && self.spoiled.is_none())
    }

    /// Not reached, as far as is known.
    pub fn missed(&self) -> bool {
        self.spoiled.is_some() || self.reached() == Some(false)
    }
}

/// A number with as many digits as say something.
pub(super) fn number(value: f64) -> String {
    if !value.is_finite() {
        return "-".into();
    }
    if value < 100.0 {
        return format!("{value:.2}");
    }
    let digits = format!("{value:.0}");
    let mut text = String::new();
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

fn line(row: &Row) -> String {
    let name = |peer| match peer {
        Peer::Rival => row.rival.map_or("rival", |rival| rival.name),
        Peer::Other => "other",
    };
    let bar = match row.bar {
        Bar::AtLeast(bar) => format!(">= {}", number(bar)),
        Bar::LessThan(bar) => format!("< {}", number(bar)),
        Bar::AtMost(bar) => format!("<= {}", number(bar)),
        Bar::AtLeastTimes(times, peer) => format!(">= {times} x {}", name(peer)),
        Bar::AtMostTimes(times, peer) => format!("<= {times} x {}", name(peer)),
    };
    let beside = |peer: Option<f64>| {
        let ratio = peer.map_or("-".into(), |peer| number(row.ours / peer));
        (peer.map_or("-".into(), number), ratio)
    };
    let (other, to_other) = beside(row.other);
    let (rival, to_rival) = beside(row.rival.map(|rival| rival.figure));
    let rival = row.rival.map_or(rival.clone(), |of| format!("{rival} {}", of.name));
    let spread = row.spread.map_or("-".into(), |runs| runs.map(number).join(" to "));
    format!(
        "{:<26} {:>10} {spread:>20} {:>13} {:<8} {rival:>20} {to_rival:>10} {other:>10} {to_other:>10}  {:<12}",
        row.name,
        number(row.ours),
        bar,
        if row.missed() { "MISSED" } else { row.reached().map_or("-", |_| "reached") },
        row.unit
    )
}

pub(super) fn print(rows: &[Row]) {
    println!();
    println!(
        "{:<26} {:>10} {:>20} {:>13} {:<8} {:>20} {:>10} {:>10} {:>10}",
        "figure", "ours", "of its runs", "bar", "", "rival", "ours/rival", "other", "ours/other"
    );
    for row in rows {
        println!("{}", line(row).trim_end());
        if let Some(why) = &row.spoiled {
            println!("  spoiled: {why}");
        }
    }
    println!();
    println!("Known of others, not measured here:");
    for row in rows.iter().filter(|row| !row.peer.is_empty()) {
        println!("  {:<26} {}", row.name, row.peer);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(ours: f64, bar: Bar) -> Row {
        let rival = Some(Rival { name: "etcd", figure: 10.0 });
        let spread = Some([1.0, 30_000.0]);
        Row { spread, rival, other: Some(50.0), ..Row::new("n", "u", ours, bar) }
    }

    #[test]
    fn bars_have_two_sides() {
        let (yes, no) = (Some(true), Some(false));
        assert_eq!(row(10.0, Bar::AtLeast(10.0)).reached(), yes);
        assert_eq!(row(9.9, Bar::AtLeast(10.0)).reached(), no);
        assert_eq!(row(9.9, Bar::LessThan(10.0)).reached(), yes);
        assert_eq!(row(10.0, Bar::LessThan(10.0)).reached(), no);
        assert_eq!(row(10.0, Bar::AtMost(10.0)).reached(), yes);
        assert_eq!(row(10.1, Bar::AtMost(10.0)).reached(), no);
        assert_eq!(row(f64::NAN, Bar::AtMost(1e9)).reached(), no);
        assert_eq!(row(f64::NAN, Bar::AtLeast(0.0)).reached(), no);
        assert_eq!(row(f64::NAN, Bar::LessThan(1e9)).reached(), no);
        let spoiled = Row { spoiled: Some("errors".into()), ..row(11.0, Bar::AtLeast(10.0)) };
        assert!(spoiled.missed());
    }

    #[test]
    fn a_bar_can_be_a_peers_figure() {
        assert_eq!(row(40.0, Bar::AtLeastTimes(4.0, Peer::Rival)).reached(), Some(true));
        assert_eq!(row(39.0, Bar::AtLeastTimes(4.0, Peer::Rival)).reached(), Some(false));
        assert_eq!(row(25.0, Bar::AtMostTimes(0.5, Peer::Other)).reached(), Some(true));
        assert_eq!(row(26.0, Bar::AtMostTimes(0.5, Peer::Other)).reached(), Some(false));
        let alone = Row { other: None, ..row(26.0, Bar::AtMostTimes(0.5, Peer::Other)) };
        assert!(alone.reached().is_none() && !alone.missed());
    }

    #[test]
    fn a_line_holds_ours_the_bar_the_rival_and_the_ratio() {
        let line = line(&row(25_000.0, Bar::AtLeast(20_000.0)));
        for part in
            ["25,000", "1.00 to 30,000", ">= 20,000", "reached", "10.00 etcd", "2,500", "50.00", "500"]
        {
            assert!(line.contains(part), "{part} in {line}");
        }
        assert_eq!(number(999.6), "1,000");
        assert_eq!(number(1_234_567.0), "1,234,567");
        assert_eq!(number(f64::NAN), "-");
    }
}
