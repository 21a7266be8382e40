/** Parses the arguments that say where to write. In a container, a path that was meant as a URL disappears with its data. */
import { InvalidArgumentError } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';
import { parseDataDirectory } from '../terminal/values.ts';

const URL_START = /^[a-z][a-z\d+.-]*:\/\//i;
/** A store's scheme, any scheme with a slash, or text before a URL. One letter and a colon is a Windows drive. */
const URL_LIKE_START = /^\s*(?:(?:s3|azure)(?:[:;][/\\]*|\/\/)|[a-z][a-z\d+.-]+:[/\\]+|[^@]*?:\/\/)/i;

/** Parses the location of backups. It leaves a URL to `openDestination`, which knows the object stores. */
export function parseDestination(text: string): string {
  if (URL_START.test(text)) return text;
  assertNotLikeUrl(text, 'use s3://BUCKET/PREFIX, azure://CONTAINER/PREFIX or a directory such as ./backups');
  return parseDataDirectory(text);
}

/** Parses a local file or directory that the command creates. */
export function parseOutputPath(text: string): string {
  if (text.trim() === '') throw new InvalidArgumentError('It must not be empty.');
  assertNotLikeUrl(text, 'this command writes only to a local path');
  return text;
}

function assertNotLikeUrl(text: string, advice: string): void {
  // Commander repeats the argument of an InvalidArgumentError, and the rest may contain credentials.
  const start = URL_LIKE_START.exec(text)?.[0];
  if (start !== undefined) throw new UserError(`the destination '${start}...' looks like a mistyped URL: ${advice}`, 2);
}
