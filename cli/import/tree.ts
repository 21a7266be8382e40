/** The contents of a settings file, and their JSON form. Numbers are never parsed, so they keep their digits. Pure. */

export type Tree = Leaf | Tree[] | Fields;
/** `text` is the value as plain text, and `json` is the same value with its type. */
export type Leaf = { readonly text: string; readonly json: string };
/** `position` is for error messages, such as `line 7`. */
export type Field = { readonly tree: Tree; readonly position: string };
export type Fields = Map<string, Field>;

export const NULL_LEAF: Leaf = { text: '', json: 'null' };
const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

export function stringLeaf(text: string): Leaf {
  return { text, json: JSON.stringify(text) };
}

/** A number that JSON cannot spell, such as `007` or `0x1F`, becomes a string. */
export function inferLeaf(text: string): Leaf {
  if (/^(?:true|True|TRUE|false|False|FALSE)$/.test(text)) return { text, json: text.toLowerCase() };
  return JSON_NUMBER.test(text) ? { text, json: text } : stringLeaf(text);
}

/** @param count called with the size of each node before it is written, so that it can stop an endless expansion */
export function formatJson(tree: Tree, count: (characters: number) => void): string {
  count('json' in tree ? tree.json.length : 2);
  if ('json' in tree) return tree.json;
  if (Array.isArray(tree)) return `[${tree.map((item) => formatJson(item, count)).join(',')}]`;
  const fields = [...tree].map(
    ([name, field]) => `${formatJson(stringLeaf(name), count)}:${formatJson(field.tree, count)}`,
  );
  return `{${fields.join(',')}}`;
}
