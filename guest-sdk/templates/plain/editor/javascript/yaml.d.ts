// The most used functions of the package `yaml`, which a source file can import.

type Parsed = ReturnType<typeof JSON.parse>;

export function parse(text: string, options?: object): Parsed;
export function parseAllDocuments(text: string, options?: object): { errors: Error[]; toJS(): Parsed }[];
export function stringify(value: unknown, options?: object): string;

declare const all: { parse: typeof parse; parseAllDocuments: typeof parseAllDocuments; stringify: typeof stringify };
export default all;
