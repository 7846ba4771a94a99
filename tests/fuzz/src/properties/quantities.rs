//! A quantity keeps its value in its canonical form, and agrees with floating-point arithmetic.

use crate::quantity::Quantity;

const UNITS: [(&str, f64); 5] = [
    ("", 1.0),
    ("m", 1e-3),
    ("G", 1e9),
    ("Ki", 1024.0),
    ("Pi", (1_u64 << 50) as f64),
];

/// Checks a text as a quantity, and as the number before each unit.
pub fn check(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    if let Ok(quantity) = Quantity::parse(&text) {
        assert_eq!(Quantity::parse(&quantity.to_string()), Ok(quantity));
    }
    let Ok(number) = text.parse::<f64>() else {
        return;
    };
    for (unit, factor) in UNITS {
        let Ok(quantity) = Quantity::parse(&format!("{text}{unit}")) else {
            assert!(text.contains(char::is_alphabetic));
            continue;
        };
        let expected = number * factor;
        if expected.abs() < 9e18 {
            assert!((quantity.approximate() - expected).abs() <= 1.1e-9 + expected.abs() * 1e-12);
        }
    }
}
