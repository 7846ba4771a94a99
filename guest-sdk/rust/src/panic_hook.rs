//! Logs the panics of handlers.

use crate::log;

/// Installs a hook that logs the message and location of a panic. The module then traps, and the host's fault includes that line.
pub(crate) fn install() {
    std::panic::set_hook(Box::new(|info| {
        let message = info.payload_as_str().unwrap_or("a panic without a message");
        let mut line = String::from("the handler panicked: ");
        line.push_str(message);
        let place = info
            .location()
            .map(|place| place.to_string())
            .unwrap_or_default();
        log::line(log::Level::Error, &line, &[("location", &place)]);
    }));
}
