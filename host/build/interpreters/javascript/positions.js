import { decode } from '@jridgewell/sourcemap-codec';

/** @typedef {import('@jridgewell/sourcemap-codec').SourceMapMappings} Mappings */

/** The frame of a function in evaluated code. The frames of `JSON.parse` and of the author's own `eval` look different. */
const FRAME = /(\n? +at (?!<eval>)[^\n]*?\()<input>:(\d+):(\d+)\)/g;

/** The way from translated code back to the text, and from a bundled text back to its files. Lines start at 1, and columns at 0. */
export class Positions {
  #json;
  /** @type {{ file: string, code: Mappings, sources: string[], bundle: Mappings } | undefined} */
  #decoded;

  /** @param {string} json The text's `file` and `sourceMap`, and the `mappings` of its translation. Only a failing call decodes it. */
  constructor(json) {
    this.#json = json;
  }

  /**
   * Returns `FILE:LINE` for a position in the text.
   *
   * @param {number} line
   * @param {number} column
   */
  ofText(line, column) {
    const { file, sources, bundle } = this.#maps();
    const found = lookUp(bundle, line, column);
    return found ? `${sources[found.source]}:${found.line}` : `${file}:${line}`;
  }

  /**
   * Returns `FILE:LINE` for the innermost frame that the author wrote.
   *
   * @param {string} stack
   */
  ofStack(stack) {
    return Array.from(stack.matchAll(FRAME), ([, , line, column]) => this.#ofFrame(line, column)).find(Boolean);
  }

  /**
   * Replaces the positions of any stack trace in a message, and drops the frames of generated code.
   *
   * @param {string} message
   */
  rewrite(message) {
    if (!message.includes('<input>')) {
      return message;
    }
    return message.replace(FRAME, (_, start, line, column) => {
      const position = this.#ofFrame(line, column);
      return position ? `${start}${position})` : '';
    });
  }

  /**
   * @param {string} line
   * @param {string} column The engine counts from 1.
   */
  #ofFrame(line, column) {
    const found = lookUp(this.#maps().code, Number(line), Number(column) - 1);
    return found && this.ofText(found.line, found.column);
  }

  #maps() {
    if (!this.#decoded) {
      const { file, mappings = '', sourceMap = '{}' } = JSON.parse(this.#json);
      const { sources = [], mappings: bundle = '' } = JSON.parse(sourceMap);
      this.#decoded = { file, code: decode(mappings), sources, bundle: decode(bundle) };
    }
    return this.#decoded;
  }
}

/**
 * @param {Mappings} mappings
 * @param {number} line
 * @param {number} column
 */
function lookUp(mappings, line, column) {
  const segments = mappings[line - 1] ?? [];
  const segment = segments.filter(([start]) => start <= column).pop() ?? segments[0];
  return segment && segment.length !== 1 ? { source: segment[1], line: segment[2] + 1, column: segment[3] } : undefined;
}
