/** Generates the package.json of `quorate-client`. Shared fields come from the package.json of `quorate`. */

export type ProductManifest = {
  readonly version: string;
  readonly license: string;
  readonly dependencies: Readonly<Record<string, string>>;
};

export function clientManifest({ version, license, dependencies }: ProductManifest): object {
  return {
    name: 'quorate-client',
    version,
    description:
      'Client for Quorate, a replicated key-value store: keys, transactions, watches, leases, locks, elections',
    keywords: ['quorate', 'client', 'key-value', 'raft', 'lock', 'lease', 'watch', 'leader-election'],
    license,
    type: 'module',
    // Only the server and the CLI need a later minor release.
    engines: { node: '>=26' },
    sideEffects: false,
    // With `module-sync`, Node.js loads one copy for both `import` and `require()`. Jest needs the CommonJS build.
    exports: {
      '.': { 'module-sync': './index.js', require: './commonjs/index.js', default: './index.js' },
      './node': { 'module-sync': './node/index.js', require: './commonjs/node/index.js', default: './node/index.js' },
      './tls': { 'module-sync': './tls.js', require: './commonjs/tls.js', default: './tls.js' },
    },
    // For tools that do not read `exports`.
    main: './commonjs/index.js',
    dependencies: {
      'eventsource-parser': compatible(dependencies['eventsource-parser']),
      undici: compatible(dependencies['undici']),
    },
  };
}

/**
 * Turns an exact version into a caret range. The application can then share one copy of the dependency with this
 * library, and gets fixes immediately.
 */
function compatible(version: string | undefined): string {
  if (version === undefined) throw new Error('a dependency of the client is missing from package.json');
  return `^${version}`;
}
