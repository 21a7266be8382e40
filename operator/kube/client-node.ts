/**
 * The parts of `@kubernetes/client-node`, and of its OIDC client, that run in the product. The library requires a newer
 * Node than the npm package does, so it is a development dependency, and `tools/package/bundle-client-node.ts` replaces
 * this file with a bundle. The library's index is avoided because it loads every generated API client.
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
