/** Markdown for the generated pages. */

export const code = (text: string): string => `\`${text}\``;
export const codeList = (items: readonly string[]): string => items.map(code).join(', ');

/** Joins the parts that are not empty. */
export const sentences = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join(' ');

export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(header), `|${'---|'.repeat(header.length)}`, ...rows.map(line)].join('\n');
}

/** A list of names with their descriptions, which are too long for the cells of a table. */
export function definitions(items: readonly (readonly string[])[]): string {
  return items.map((item) => `- ${item.filter((part) => part !== '').join(': ')}`).join('\n');
}

/** Escapes plain text, in which Markdown would misread a cron expression or a `<placeholder>`. */
export function prose(text: string): string {
  return text.replaceAll(/\s+/g, ' ').replaceAll(/`[^`]*`|[*<]/g, (found) => (found.length > 1 ? found : `\\${found}`));
}

/** Turns a phrase from a help text or a log line into a sentence. */
export function sentence(text: string): string {
  return prose(text.replace(/^[a-z](?!tcd|ubectl)/, (first) => first.toUpperCase())).replace(/(?<!…)\.?$/, '.');
}
