/** `GET /ui`: the console's static files, loaded once at startup. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import type { Exchange } from '../server/exchange.ts';
import { parseEntityTags } from './entity-tags.ts';

type Asset = { readonly type: string; readonly tag: string; readonly content: Buffer };

const directory = path.join(import.meta.dirname, '../../console');

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/**
 * Restricts the page to this member's own origin, so that a script in a stored value cannot run even if it is injected
 * into the page.
 */
const contentSecurityPolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

const assets: ReadonlyMap<string, Asset> = new Map(
  readdirSync(directory, { recursive: true, encoding: 'utf8' }).flatMap((name): [string, Asset][] => {
    const type = types[path.extname(name)];
    if (type === undefined) return [];
    const content = name === 'text/diff-package.js' ? readDiffPackage() : readFileSync(path.join(directory, name));
    const tag = createHash('sha256').update(content).digest('hex').slice(0, 16);
    return [[name, { type, tag, content }]];
  }),
);

/** The package's browser build, which defines a global, as a module. */
function readDiffPackage(): Buffer {
  const manifest = createRequire(import.meta.url).resolve('diff/package.json');
  const build = readFileSync(path.join(manifest, '../dist/diff.min.js'), 'utf8');
  return Buffer.from(`${build}\nexport default globalThis.Diff;\n`);
}

export async function uiPage(exchange: Exchange): Promise<void> {
  sendAsset(exchange, 'index.html');
}

export async function uiAsset(exchange: Exchange, parameters: Readonly<Record<string, string>>): Promise<void> {
  sendAsset(exchange, path.posix.join(parameters['directory'] ?? '', parameters['file'] ?? ''));
}

/** The locations are relative, because a proxy may serve the member under a path prefix. */
const redirects: ReadonlyMap<string, string> = new Map([
  ['/', 'ui'],
  ['/ui/', '../ui'],
]);

/** Where to send a browser that looks for the console at an unknown path. Other clients get 404, as from etcd. */
export function findConsoleRedirect({ request, path: requested }: Exchange): string | undefined {
  const isBrowser = request.method === 'GET' && request.headers.accept?.includes('text/html');
  return isBrowser ? redirects.get(requested) : undefined;
}

function sendAsset(exchange: Exchange, name: string): void {
  const asset = assets.get(name);
  if (asset === undefined) return exchange.refuse('not_found', `the console has no file '${name}'`);
  const headers = ['ETag', `"${asset.tag}"`, 'Cache-Control', 'no-cache'];
  const known = parseEntityTags(exchange.request.headers['if-none-match'] ?? '');
  if (known === 'Any' || known?.includes(asset.tag)) return exchange.sendEmpty(304, headers);
  headers.push('Content-Type', asset.type, 'Content-Security-Policy', contentSecurityPolicy);
  headers.push('Referrer-Policy', 'no-referrer', 'Cross-Origin-Opener-Policy', 'same-origin');
  exchange.send(200, headers, asset.content);
}
