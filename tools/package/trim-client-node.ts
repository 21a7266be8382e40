/** An esbuild plugin that keeps the unused parts of `@kubernetes/client-node` out of a bundle. */
import path from 'node:path';
import type { Plugin } from 'esbuild';

export const trimClientNode: Plugin = {
  name: 'trim-client-node',
  setup(build) {
    // The library does not declare its modules free of side effects, so every generated API client would be bundled.
    build.onResolve({ filter: /^\..*\.js$/ }, ({ resolveDir, path: file }) =>
      /client-node[/\\]dist/.test(resolveDir) ? { path: path.join(resolveDir, file), sideEffects: false } : undefined,
    );
    // The `debug` package imports supports-color if it is installed. Exclude it, so that the bundle does not depend on
    // whether another tool installed it.
    build.onResolve({ filter: /^supports-color$/ }, () => ({ external: true }));
  },
};
