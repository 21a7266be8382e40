/** Builds `dist/`, which the npm package contains and a checkout does not use. `postpack` undoes the changes. */
import { rmSync } from 'node:fs';
import { compileClient, compileFixture, compileProduct } from './compile.ts';
import { declareBundledIn } from './packed-manifest.ts';

rmSync('dist', { recursive: true, force: true });
await compileProduct('dist');
compileClient('dist/client');
compileFixture('dist/fixture');
declareBundledIn('devDependencies', 'package.json');
