// Package log writes lines to the host's log. The host adds the Configurator, the phase and the run's id to each line. It drops lines that
// exceed its limits: 1,000 lines and 64 KiB per call, and 4 KiB per line. Outside a module, lines go to standard error.
package log

import (
	"fmt"
	"os"
	"strings"
)

// Level is the severity of a log line.
type Level uint8

// The log levels.
const (
	LevelTrace Level = iota
	LevelDebug
	LevelInfo
	LevelWarn
	LevelError
)

var levels = [...]string{"TRACE", "DEBUG", "INFO", "WARN", "ERROR"}

func (l Level) String() string {
	if int(l) < len(levels) {
		return levels[l]
	}
	return "UNKNOWN"
}

var send = func(level Level, message string, fields [][2]string) {
	fmt.Fprintln(os.Stderr, text(level, message, fields))
}

// Connect sets the destination of log lines. It is for the module's entry point and for tests.
func Connect(to func(level Level, message string, fields [][2]string)) { send = to }

// Line logs a line with fields, given as alternating names and values. Fields stay separate from the message in structured logs.
//
//	log.Line(log.LevelInfo, "composed", "layers", "3", "keys", "12")
func Line(level Level, message string, fields ...string) {
	pairs := make([][2]string, 0, (len(fields)+1)/2)
	for ; len(fields) >= 2; fields = fields[2:] {
		pairs = append(pairs, [2]string{fields[0], fields[1]})
	}
	if len(fields) == 1 {
		pairs = append(pairs, [2]string{fields[0], ""})
	}
	send(level, message, pairs)
}

// Trace logs a line for detailed tracing.
func Trace(message string, fields ...string) { Line(LevelTrace, message, fields...) }

// Debug logs a line for troubleshooting.
func Debug(message string, fields ...string) { Line(LevelDebug, message, fields...) }

// Info logs a line about normal operation.
func Info(message string, fields ...string) { Line(LevelInfo, message, fields...) }

// Warn logs a line about something unexpected but harmless so far.
func Warn(message string, fields ...string) { Line(LevelWarn, message, fields...) }

// Error logs a line about a failure.
func Error(message string, fields ...string) { Line(LevelError, message, fields...) }

func text(level Level, message string, fields [][2]string) string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s %s", level, message)
	for _, field := range fields {
		fmt.Fprintf(&text, " %s=%q", field[0], field[1])
	}
	return text.String()
}
