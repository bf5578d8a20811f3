//! The cost of a request: units, and tokens of language models.

use std::fmt;
use std::ops::{Add, Sub};

/// The cost of a request. Each limit counts one component of the cost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Cost {
    /// Requests, or the units in which the platform counts calls.
    pub units: u64,
    /// Input and output tokens of a language model together. 0 if no limit counts them.
    pub tokens: u64,
    /// Input tokens, for limits that count them separately.
    pub input_tokens: u64,
    /// Output tokens, for limits that count them separately.
    pub output_tokens: u64,
}

impl Cost {
    /// No cost.
    pub const ZERO: Self = Self { units: 0, tokens: 0, input_tokens: 0, output_tokens: 0 };
    /// One unit and no tokens: the cost of a plain call.
    pub const ONE: Self = Self::of(1);
    /// The maximum of every component.
    pub const MAX: Self =
        Self { units: u64::MAX, tokens: u64::MAX, input_tokens: u64::MAX, output_tokens: u64::MAX };

    /// A cost of `units` units.
    #[must_use]
    pub const fn of(units: u64) -> Self {
        Self { units, ..Self::ZERO }
    }

    /// The same units with `tokens` tokens, not split into input and output.
    #[must_use]
    pub const fn with_tokens(self, tokens: u64) -> Self {
        Self { tokens, input_tokens: 0, output_tokens: 0, ..self }
    }

    /// The same units with these input and output tokens.
    #[must_use]
    pub const fn with_input_output_tokens(self, input_tokens: u64, output_tokens: u64) -> Self {
        Self {
            tokens: input_tokens.saturating_add(output_tokens),
            input_tokens,
            output_tokens,
            ..self
        }
    }

    /// The component that limits on `dimension` count.
    #[must_use]
    pub const fn along(self, dimension: Dimension) -> u64 {
        match dimension {
            Dimension::Units => self.units,
            Dimension::Tokens => self.tokens,
            Dimension::InputTokens => self.input_tokens,
            Dimension::OutputTokens => self.output_tokens,
        }
    }

    /// The same cost with one component replaced.
    #[must_use]
    pub const fn with(self, dimension: Dimension, amount: u64) -> Self {
        match dimension {
            Dimension::Units => Self { units: amount, ..self },
            Dimension::Tokens => Self { tokens: amount, ..self },
            Dimension::InputTokens => Self { input_tokens: amount, ..self },
            Dimension::OutputTokens => Self { output_tokens: amount, ..self },
        }
    }

    /// Whether every component is at most that of `other`.
    #[must_use]
    pub const fn fits_in(self, other: Self) -> bool {
        self.units <= other.units
            && self.tokens <= other.tokens
            && self.input_tokens <= other.input_tokens
            && self.output_tokens <= other.output_tokens
    }

    /// The minimum of each component.
    #[must_use]
    pub fn min(self, other: Self) -> Self {
        self.by_component(other, u64::min)
    }

    /// The maximum of each component.
    #[must_use]
    pub fn max(self, other: Self) -> Self {
        self.by_component(other, u64::max)
    }

    fn by_component(self, other: Self, join: impl Fn(u64, u64) -> u64) -> Self {
        Self {
            units: join(self.units, other.units),
            tokens: join(self.tokens, other.tokens),
            input_tokens: join(self.input_tokens, other.input_tokens),
            output_tokens: join(self.output_tokens, other.output_tokens),
        }
    }
}

/// The sum of each component, saturating at `u64::MAX`.
impl Add for Cost {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        self.by_component(other, u64::saturating_add)
    }
}

/// The difference of each component, saturating at 0.
impl Sub for Cost {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self.by_component(other, u64::saturating_sub)
    }
}

/// The tokens that a call is expected to consume. A call is refused if a limit counts tokens that
/// its estimate leaves [unstated](TokenEstimate::unstated).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct TokenEstimate {
    /// Input and output tokens together. Defaults to the sum of `input` and `output`.
    pub tokens: Option<u32>,
    /// Input tokens.
    pub input: Option<u32>,
    /// The most output tokens that the call may produce.
    pub output: Option<u32>,
}

impl TokenEstimate {
    /// The cost of a call of `units` units with this estimate. An unstated count is 1, because an
    /// owner of release 0.5.0 refuses no such call, and would otherwise not limit it at all.
    #[must_use]
    pub fn cost(self, units: u64) -> Cost {
        let [tokens, input_tokens, output_tokens] = self.counts().map(|count| count.unwrap_or(1));
        Cost { units, tokens, input_tokens, output_tokens }
    }

    /// The counts that neither are stated nor follow from the stated counts.
    #[must_use]
    pub fn unstated(self) -> UnstatedTokens {
        let counts = Dimension::ESTIMATED.into_iter().zip(self.counts());
        counts.filter(|(_, count)| count.is_none()).map(|(dimension, _)| dimension).collect()
    }

    /// The counts in the order of [`Dimension::ESTIMATED`].
    fn counts(self) -> [Option<u64>; 3] {
        let total = self.tokens.map(u64::from);
        let input = self.input.map(u64::from);
        let output = self.output.map(u64::from);
        let sum = input.into_iter().chain(output).reduce(u64::saturating_add);
        // A call without tokens has neither input nor output.
        let implied = total.filter(|total| *total == 0);
        [total.or(sum), input.or(implied), output.or(implied)]
    }
}

/// The dimensions for which a call states no count of tokens. The set takes one byte, because every
/// waiting request has one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct UnstatedTokens(u8);

impl UnstatedTokens {
    /// Every count is stated.
    pub const NONE: Self = Self(0);

    /// Whether the count of this dimension is unstated.
    #[must_use]
    pub const fn contains(self, dimension: Dimension) -> bool {
        self.0 & Self::bit_of(dimension) != 0
    }

    /// The set with these bits: 1 for the total, 2 for the input and 4 for the output.
    #[must_use]
    pub const fn from_bits(bits: u8) -> Self {
        Self(bits)
    }

    /// See [`UnstatedTokens::from_bits`].
    #[must_use]
    pub const fn bits(self) -> u8 {
        self.0
    }

    const fn bit_of(dimension: Dimension) -> u8 {
        match dimension {
            Dimension::Units => 0,
            Dimension::Tokens => 1,
            Dimension::InputTokens => 2,
            Dimension::OutputTokens => 4,
        }
    }
}

impl FromIterator<Dimension> for UnstatedTokens {
    fn from_iter<I: IntoIterator<Item = Dimension>>(dimensions: I) -> Self {
        Self(dimensions.into_iter().map(Self::bit_of).fold(0, |bits, bit| bits | bit))
    }
}

/// The component of a [`Cost`] that a limit counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Dimension {
    /// [`Cost::units`].
    #[default]
    Units,
    /// [`Cost::tokens`].
    Tokens,
    /// [`Cost::input_tokens`].
    InputTokens,
    /// [`Cost::output_tokens`].
    OutputTokens,
}

impl Dimension {
    /// All dimensions.
    pub const ALL: [Self; 4] = [Self::Units, Self::Tokens, Self::InputTokens, Self::OutputTokens];

    /// The dimensions that count tokens.
    #[doc(hidden)]
    pub const ESTIMATED: [Self; 3] = [Self::Tokens, Self::InputTokens, Self::OutputTokens];

    /// The dimension with this name.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|dimension| dimension.name() == name)
    }

    /// The name in settings and messages.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Units => "units",
            Self::Tokens => "tokens",
            Self::InputTokens => "input_tokens",
            Self::OutputTokens => "output_tokens",
        }
    }

    /// Whether the cost is estimated before a call and reconciled after it.
    #[must_use]
    pub const fn is_estimated(self) -> bool {
        !matches!(self, Self::Units)
    }
}

impl fmt::Display for Dimension {
    /// A suffix for numbers, such as ` tokens`. Empty for units, the default.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Units => "",
            Self::Tokens => " tokens",
            Self::InputTokens => " input tokens",
            Self::OutputTokens => " output tokens",
        })
    }
}
