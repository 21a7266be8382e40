/** The version that the member, the operator and the CLI report. */
import type { ApiVersion } from '../../client/api/status.ts';
import packageJson from '../../package.json' with { type: 'json' };

/**
 * The two etcd fields exist because etcd clients check the server version, and some reject old ones. They name the etcd
 * version of the image's etcdctl (tools/image/etcd/go.mod). 3.7 is the first version with `RangeStream`.
 */
export const VERSION: ApiVersion = {
  etcdserver: '3.7.5',
  etcdcluster: '3.7.0',
  quorate: packageJson.version,
};
