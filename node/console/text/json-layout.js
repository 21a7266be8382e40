/**
 * Pretty-prints JSON and converts it back to its original style. Only whitespace changes, because parsing would lose
 * 20-digit numbers and duplicate property names.
 */

/** The single-line styles of `JSON.stringify` and Python's `json.dumps`. */
const styles = [
  { comma: ',', colon: ':' },
  { comma: ', ', colon: ': ' },
];

/** @typedef {{ comma: string, colon: string, hasFinalNewline: boolean }} Style `echo` and `jq -c` add the newline */

/** @returns {{ text: string, style: Style } | null} null if the text is not JSON or has custom formatting */
export function layOut(/** @type {string} */ text) {
  if (!/^[{[]/.test(text) || !isJson(text)) return null;
  const parts = partsOf(text);
  const line = text.replace(/\r?\n$/, '');
  const style = styles.find((one) => inOneLine(parts, one) === line);
  if (style === undefined) return null;
  return { text: overLines(parts) + text.slice(line.length), style: { ...style, hasFinalNewline: line !== text } };
}

/** Converts JSON back to a single line. Returns invalid JSON unchanged. */
export function putTogether(/** @type {string} */ text, /** @type {Style} */ style) {
  if (!isJson(text)) return text;
  return inOneLine(partsOf(text), style) + (style.hasFinalNewline && text.endsWith('\n') ? '\n' : '');
}

export function isJson(/** @type {string} */ text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Tokenizes JSON into strings, brackets, commas, colons and other literals. */
function partsOf(/** @type {string} */ json) {
  return json.match(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},:]|[^\s[\]{},:"]+/g) ?? [];
}

function inOneLine(/** @type {string[]} */ parts, /** @type {typeof styles[number]} */ { comma, colon }) {
  return parts.map((part) => (part === ',' ? comma : part === ':' ? colon : part)).join('');
}

function overLines(/** @type {string[]} */ parts) {
  let depth = 0;
  const line = () => `\n${'  '.repeat(depth)}`;
  const isOpening = (/** @type {string | undefined} */ part) => part === '{' || part === '[';
  const isClosing = (/** @type {string | undefined} */ part) => part === '}' || part === ']';
  const written = parts.map((part, at) => {
    switch (part) {
      case '{':
      case '[':
        depth += 1;
        return isClosing(parts[at + 1]) ? part : part + line();
      case '}':
      case ']':
        depth -= 1;
        return isOpening(parts[at - 1]) ? part : line() + part;
      case ',':
        return part + line();
      case ':':
        return ': ';
      default:
        return part;
    }
  });
  return written.join('');
}
