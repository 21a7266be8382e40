/**
 * `npm run packages -- DIRECTORY`: writes the tarballs of `quorate` and `quorate-client` to DIRECTORY and prints their
 * names. Progress goes to standard error, so that scripts can read the names.
 */
import { packPackages } from './package/pack.ts';

const [directory] = process.argv.slice(2);
if (directory === undefined) {
  console.error('usage: npm run packages -- DIRECTORY');
  process.exitCode = 2;
} else {
  for (const file of Object.values(await packPackages(directory, console.error))) console.log(file);
}
