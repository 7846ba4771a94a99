/** The severity of a log line. */
export type Level = 'trace' | 'debug' | 'info' | 'warn' | 'error';

/** Fields stay separate from the message in structured logs. */
export type Fields = Record<string, unknown>;

/**
 * Writes lines to the host's log. The host adds the Configurator, the phase and the run's id to each line. It drops lines that exceed its
 * limits: 1,000 lines and 64 KiB per call, and 4 KiB per line. Outside a module, lines go to the console's error output.
 */
export const log: {
  /** Logs a line with fields. */
  line(level: Level, message: string, fields?: Fields): void;
  /** Logs a line for detailed tracing. */
  trace(message: string, fields?: Fields): void;
  /** Logs a line for troubleshooting. */
  debug(message: string, fields?: Fields): void;
  /** Logs a line about normal operation. */
  info(message: string, fields?: Fields): void;
  /** Logs a line about something unexpected but harmless so far. */
  warn(message: string, fields?: Fields): void;
  /** Logs a line about a failure. */
  error(message: string, fields?: Fields): void;
};
