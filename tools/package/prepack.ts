/** Builds `dist/`, which the npm package contains and a checkout does not use. */
import { rmSync } from 'node:fs';
import { compileClient, compileProduct } from './compile.ts';

rmSync('dist', { recursive: true, force: true });
await compileProduct('dist');
compileClient('dist/client');
