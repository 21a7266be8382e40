/** Lists the changed paths of two JSON values. It compares their text, so `1.0` differs from `1`. Pure. */
import { isUtf8 } from 'node:buffer';
import { escapeHidden, printable } from '../terminal/printable.ts';

type JsonNode = {
  /** The text between the previous value and this one: whitespace, a comma and the name. */
  readonly lead: string;
  readonly text: string;
  /** The members of an object or the items of an array, and the whitespace after the last one. */
  readonly children: ReadonlyMap<string, JsonNode>;
  readonly tail: string;
};

/** In valid JSON: the separators before a token, and the token. */
const TOKEN = /([\s,:]*)("[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s,\]}]+)/gs;
const LAYOUT_LINE = '~ whitespace, or the order or escaping of names, changes';

/** @returns null unless the values differ, and are both objects or both arrays, without repeated names */
export function diffJson(oldValue: Uint8Array, newValue: Uint8Array): string[] | null {
  if (!isUtf8(oldValue) || !isUtf8(newValue) || Buffer.compare(oldValue, newValue) === 0) return null;
  try {
    const [before, after] = [parse(oldValue), parse(newValue)];
    if (!areComparable(before.root, after.root)) return null;
    const lines = [...compare(before.root, after.root, [])];
    const changes = lines.filter((line) => line !== LAYOUT_LINE);
    const hasLayoutChanged = changes.length < lines.length || before.margins !== after.margins;
    return hasLayoutChanged ? [...changes, LAYOUT_LINE] : changes;
  } catch (error) {
    // A value is not JSON, or is nested too deeply.
    if (error instanceof SyntaxError || error instanceof RangeError) return null;
    throw error;
  }
}

/** `JSON.parse` alone would round numbers, reorder names and drop repeated ones. */
function parse(bytes: Uint8Array): { root: JsonNode; margins: string } {
  const json = Buffer.from(bytes).toString();
  JSON.parse(json);
  const tokens = json.matchAll(TOKEN);
  const next = (): RegExpExecArray => tokens.next().value!;
  const read = (first: RegExpExecArray, name = ''): JsonNode => {
    const children = new Map<string, JsonNode>();
    let last = first;
    if (first[2] === '{' || first[2] === '[') {
      for (last = next(); last[2] !== '}' && last[2] !== ']'; last = next()) {
        const own: string = first[2] === '{' ? JSON.parse(last[2]!) : String(children.size);
        if (children.has(own)) throw new SyntaxError('a name is repeated');
        children.set(own, first[2] === '{' ? read(next(), last[0]) : read(last));
      }
    }
    const text = json.slice(first.index + first[1]!.length, last.index + last[0].length);
    return { lead: name + first[1], text, children, tail: last[1]! };
  };
  const root = read(next());
  return { root, margins: `${root.lead}|${json.slice(root.lead.length + root.text.length)}` };
}

function areComparable(before: JsonNode, after: JsonNode): boolean {
  return /^[[{]/.test(before.text) && before.text[0] === after.text[0];
}

function* compare(
  before: JsonNode | undefined,
  after: JsonNode | undefined,
  path: readonly string[],
): Generator<string> {
  if (before?.text === after?.text) return;
  if (before === undefined || after === undefined || !areComparable(before, after)) {
    const where = path.map((name) => (/^[\p{L}\p{N}_-]+$/u.test(name) ? name : JSON.stringify(name))).join('.');
    // An invisible character is printed like its JSON escape, so only quoting tells them apart.
    const lookAlike = before && after && escapeHidden(before.text, true) === escapeHidden(after.text, true);
    const line = (sign: string, { text }: JsonNode): string =>
      escapeHidden(`${sign} ${where}: ${lookAlike ? printable(text, true) : text}`, true);
    if (before !== undefined) yield line('-', before);
    if (after !== undefined) yield line('+', after);
    return;
  }
  if (layoutOf(before, after) !== layoutOf(after, before)) yield LAYOUT_LINE;
  for (const name of new Set([...before.children.keys(), ...after.children.keys()]))
    yield* compare(before.children.get(name), after.children.get(name), [...path, name]);
}

/** The text around the children that both nodes have. The first one gains or loses a comma with its predecessor. */
function layoutOf({ children, tail }: JsonNode, other: JsonNode): string {
  const [first] = children.keys();
  const [otherFirst] = other.children.keys();
  const leads = [...children]
    .filter(([name]) => other.children.has(name))
    .map(([name, { lead }]) => ((name === first) === (name === otherFirst) ? lead : lead.replace(/^[\s,]*/, '')));
  return [...leads, tail].join('|');
}
