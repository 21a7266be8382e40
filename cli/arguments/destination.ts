/** Parses the location of backups. In a container, a directory that was meant as a URL disappears with its backups. */
import { UserError } from '../../platform/text/user-error.ts';
import { parseDataDirectory } from '../terminal/values.ts';

const URL_START = /^[a-z][a-z\d+.-]*:\/\//i;
/** A store's scheme, any scheme with one slash, or text before a URL. One letter and a colon is a Windows drive. */
const MISTYPED_URL_START = /^\s*(?:(?:s3|azure)(?:[:;][/\\]*|\/\/)|[a-z][a-z\d+.-]+:[/\\]|[^@]*?:\/\/)/i;

/** Leaves a URL unchanged: `openDestination` knows the object stores. */
export function parseDestination(text: string): string {
  if (URL_START.test(text)) return text;
  const start = MISTYPED_URL_START.exec(text)?.[0];
  if (start === undefined) return parseDataDirectory(text);
  // The rest may contain credentials.
  throw new UserError(
    `the destination starts with '${start}', like a mistyped URL: use s3://BUCKET/PREFIX, azure://CONTAINER/PREFIX ` +
      'or a directory such as ./backups',
    2,
  );
}
