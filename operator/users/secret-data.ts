/**
 * What the Secret of a RaftUser has: variables by which etcdctl and `quorate` find the cluster and log in, so that `envFrom`
 * is all that a pod needs. Certificates are files, for which the Secret is mounted, too.
 */
import { ownerOf } from './names.ts';

export type Login = { readonly user: string; readonly password: string };

/** How clients reach the cluster. */
export type Connection = {
  readonly endpoint: string;
  /** The authority of the members' certificates, as PEM; null where they speak plain HTTP. */
  readonly ca: string | null;
};

/** A certificate whose common name is the user's, and its key, as PEM. */
export type ClientCertificate = { readonly certificate: string; readonly key: string };

/** Where pods mount the Secret, where there are files in it: the variables name them there. */
const MOUNT_PATH = '/etc/quorate';
const fileOf = (key: string): string => `${MOUNT_PATH}/${key}`;

export type SecretTexts = Readonly<Record<string, string>>;

export function passwordTexts({ user, password }: Login, connection: Connection): SecretTexts {
  return {
    ...connectionTexts(connection),
    ETCDCTL_USER: user,
    ETCDCTL_PASSWORD: password,
    QUORATE_USER: `${user}:${password}`,
  };
}

export function certificateTexts({ certificate, key }: ClientCertificate, connection: Connection): SecretTexts {
  return {
    ...connectionTexts(connection),
    ETCDCTL_CERT: fileOf('tls.crt'),
    ETCDCTL_KEY: fileOf('tls.key'),
    QUORATE_CERT: fileOf('tls.crt'),
    QUORATE_KEY: fileOf('tls.key'),
    'tls.crt': certificate,
    'tls.key': key,
  };
}

function connectionTexts({ endpoint, ca }: Connection): SecretTexts {
  const caFile = fileOf('ca.crt');
  return {
    ETCDCTL_ENDPOINTS: endpoint,
    QUORATE_ENDPOINTS: endpoint,
    ...(ca === null ? {} : { ETCDCTL_CACERT: caFile, QUORATE_CA: caFile, 'ca.crt': ca }),
  };
}

/** The login that the Secret of this RaftUser has; null when somebody has changed it beyond recognition. */
export function loginIn(
  { ETCDCTL_USER: user, ETCDCTL_PASSWORD: password }: SecretTexts,
  raftUser: string,
): Login | null {
  if (user === undefined || !password) return null;
  const owner = ownerOf(user);
  return owner?.raftUser === raftUser && owner.number !== null ? { user, password } : null;
}
