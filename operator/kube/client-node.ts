/**
 * Re-exports the parts of `@kubernetes/client-node` and its OIDC client that Quorate uses at run time. The library
 * requires a newer Node than Quorate's npm package does, so it is only a development dependency. For the package,
 * `tools/package/bundle.ts` replaces this file with a bundle. The library's index is avoided because it
 * loads every generated API client.
 */
export { KubeConfig } from '@kubernetes/client-node/dist/config.js';
export {
  type Cluster,
  type Context,
  newClusters,
  newContexts,
  newUsers,
  type User,
} from '@kubernetes/client-node/dist/config_types.js';
export { OpenIDConnectAuth } from '@kubernetes/client-node/dist/oidc_auth.js';
export { type CustomFetch, customFetch, discovery, refreshTokenGrant } from 'openid-client';
