import { tokenizer } from 'acorn';
import MagicString from 'magic-string';

/** The variable through which translated code reaches the interpreter. All other generated names start with it. */
export const RUNTIME = '__configurator';

/** The newest edition of the language whose syntax the engine runs. */
export const EDITION = 2026;

/** A text and the changes to it. Change inner nodes before outer ones. */
export class Edits extends MagicString {
  /**
   * @param {{ start: number, end: number }} range
   * @param {string} before
   * @param {string} after
   */
  wrap({ start, end }, before, after) {
    this.prependRight(start, before).appendLeft(end, after);
  }

  /**
   * Returns the first token with this text in a range between nodes.
   *
   * @param {string} text
   * @param {number} from
   * @param {number} to
   */
  findToken(text, from, to) {
    const range = this.original.slice(from, to);
    const found = [...tokenizer(range, { ecmaVersion: EDITION })].find(({ start, end }) => range.slice(start, end) === text);
    return found && { start: from + found.start, end: from + found.end };
  }

  /**
   * Replaces that token, if it exists.
   *
   * @param {string} text
   * @param {number} from
   * @param {number} to
   * @param {string} replacement
   */
  replaceToken(text, from, to, replacement) {
    const token = this.findToken(text, from, to);
    if (token) {
      this.update(token.start, token.end, replacement);
    }
  }
}
