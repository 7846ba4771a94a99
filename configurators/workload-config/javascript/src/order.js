/** Orders strings by code point, as UTF-8 does. JavaScript's default order compares UTF-16 code units. */
export function byText(a, b) {
  for (let i = 0; ; ) {
    const [left, right] = [a.codePointAt(i), b.codePointAt(i)];
    if (left === undefined || right === undefined) {
      return a.length - b.length;
    }
    if (left !== right) {
      return left - right;
    }
    i += left > 0xffff ? 2 : 1;
  }
}
