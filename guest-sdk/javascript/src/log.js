// Writes lines to the host's log.
//
// The host adds the Configurator, the phase and the run's id to each line. It drops lines that exceed its limits: 1,000 lines and 64 KiB
// per call, and 4 KiB per line. Outside a module, lines go to the console's error output.

import * as a from './checks.js';
import { check } from './checks.js';
import { wellFormed } from './well-formed.js';

const LEVEL = a.oneOf('trace', 'debug', 'info', 'warn', 'error');

let send = (level, message, fields) => {
  const pairs = fields.map(([name, value]) => ` ${name}=${JSON.stringify(value)}`);
  console.error(`${level.toUpperCase()} ${message}${pairs.join('')}`);
};

/** Sets the destination of log lines. The module's entry point connects the host's log. */
export function connect(host) {
  send = host;
}

function line(level, message, fields = {}) {
  check('log.line', [level], { level: LEVEL });
  send(level, wellFormed(String(message)), wellFormed(Object.entries(fields).map(([name, value]) => [name, String(value)])));
}

export const log = {
  /** Logs a line with fields, which stay separate from the message in structured logs. */
  line,
  /** Logs a line for detailed tracing. */
  trace: (message, fields) => line('trace', message, fields),
  /** Logs a line for troubleshooting. */
  debug: (message, fields) => line('debug', message, fields),
  /** Logs a line about normal operation. */
  info: (message, fields) => line('info', message, fields),
  /** Logs a line about something unexpected but harmless so far. */
  warn: (message, fields) => line('warn', message, fields),
  /** Logs a line about a failure. */
  error: (message, fields) => line('error', message, fields),
};
