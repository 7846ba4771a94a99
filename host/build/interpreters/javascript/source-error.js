export const EXPORT_HANDLERS = 'the module must export its handlers: write `export default handlers({ NAME: FUNCTION })`';

/** A mistake in the author's text. */
export class SourceError extends Error {
  /**
   * @param {string} message
   * @param {{ line: number, column: number }} position
   */
  constructor(message, position = { line: 1, column: 0 }) {
    super(message);
    this.position = position;
  }
}
