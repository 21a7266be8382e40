/** An esbuild plugin that keeps the unused parts of `@kubernetes/client-node` out of a bundle. */
import path from 'node:path';
import type { Plugin } from 'esbuild';

const root = path.join(import.meta.dirname, '../..');

export const trimClientNode: Plugin = {
  name: 'trim-client-node',
  setup(build) {
    // KubeConfig needs only two exports from the index of the generated API clients. The whole index would add 600 KB.
    build.onLoad({ filter: /client-node[/\\]dist[/\\]gen[/\\]index\.js$/ }, () => ({
      contents: `export { createConfiguration } from './configuration.js';
        export { ServerConfiguration } from './servers.js';`,
    }));
    // Use Quorate's undici instead of a second copy. The library needs it only for API clients, which are not used.
    build.onResolve({ filter: /^undici$/ }, ({ importer, kind }) =>
      importer.includes('node_modules') ? build.resolve('undici', { kind, resolveDir: root }) : undefined,
    );
    // The `debug` package imports supports-color if it is installed. Exclude it, so that the bundle does not depend on
    // whether another tool installed it.
    build.onResolve({ filter: /^supports-color$/ }, () => ({ external: true }));
  },
};
