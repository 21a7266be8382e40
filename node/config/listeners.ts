/** A member's listeners, their TLS settings, and who may use them. */

/** One listening socket. */
export type Listener<Address = string> = {
  /** The flag that configures this listener, for error messages. */
  readonly flag: string;
  /** `HOST:PORT`, where port 0 selects a free port, or the path of a Unix socket. */
  readonly at: Address | { readonly path: string };
  /** `Both` serves plaintext and TLS on the same socket. */
  readonly security: 'Plain' | 'Tls' | 'Both';
};

export type ClientListener<Address = string> = Listener<Address> & {
  /** etcd's `--listen-client-http-urls` moves HTTP to its own listeners, and leaves only gRPC on the others. */
  readonly serves: 'All' | 'Grpc' | 'Http';
};

export type Listeners<Address = string> = {
  /** etcd's `--listen-client-urls` and `--listen-client-http-urls`. */
  readonly client: readonly ClientListener<Address>[];
  /** etcd's `--listen-peer-urls`. None of them serves both plaintext and TLS. */
  readonly peer: readonly Listener<Address>[];
  /** etcd's `--listen-metrics-urls`. With TLS, they use `Config.clientTls`. */
  readonly metrics: readonly Listener<Address>[];
};

export type PeerScheme = 'http' | 'https' | 'unix' | 'unixs';

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3';

/** TLS for the client or the peer listeners. Only etcd's command line sets the optional fields, except `crlFile`. */
export type TlsSettings = {
  readonly certFile: string;
  readonly keyFile: string;
  /** Null means the system's CAs. */
  readonly caFile: string | null;
  /** Whether listeners reject connections without a valid certificate. */
  readonly requireClientCert: boolean;
  /** No listener needs the files, so the member starts even if they are unusable. */
  readonly isOptional?: true;
  /** The flags that name the files, for error messages. Default: those of `quorate node`. */
  readonly flags?: Readonly<Record<'cert' | 'key' | 'ca' | 'outgoingCert' | 'outgoingKey' | 'crl', string>>;
  /** etcd's `--auto-tls`: creates the certificate if it is missing, and does not verify other members' certificates. */
  readonly selfSigned?: { readonly hosts: readonly string[]; readonly validityYears: number };
  /** etcd's `--client-cert-file` and `--client-key-file`: the certificate for connections to other members. */
  readonly outgoing?: { readonly certFile: string; readonly keyFile: string };
  /** The certificate revocation list. */
  readonly crlFile?: string;
  /** etcd's `--peer-cert-allowed-cn`, `--peer-cert-allowed-hostname` and `--client-cert-allowed-hostname`. */
  readonly allowed?: { readonly by: 'CommonName' | 'Hostname'; readonly names: readonly string[] };
  /** Whether a caller's certificate must name its address. Off with etcd's `--peer-skip-client-san-verification`. */
  readonly verifyCallerAddress?: boolean;
  /** etcd's `--tls-min-version`, `--tls-max-version` and `--cipher-suites`, the latter as an OpenSSL cipher list. */
  readonly protocol?: { readonly minVersion: TlsVersion; readonly maxVersion: TlsVersion; readonly ciphers?: string };
};

/** etcd's access rules for the client listeners. */
export type EtcdAccess = {
  /** `--client-cert-auth`: whether the common name of a client certificate identifies a user. */
  readonly certificatesNameUsers: boolean;
  /** `--cors`: the origins whose pages may call the JSON gateway, or `*` for all. Empty if the flag is not set. */
  readonly origins: readonly string[];
  /** `--host-whitelist`: the hosts that plaintext HTTP requests may name, or `*` for all. Empty if it is not set. */
  readonly hosts: readonly string[];
};

/** The part of `Config` that describes how clients and peers reach the member. */
export type NetworkConfig = {
  readonly listeners: Listeners;
  readonly advertiseClientUrl: string;
  /** etcd's `--advertise-client-urls`, except `advertiseClientUrl`. */
  readonly otherClientUrls: readonly string[];
  /** How peers reach this member, and how it calls them. */
  readonly peerScheme: PeerScheme;
  /** The local address of connections to peers. Null lets the system choose. */
  readonly peerSourceAddress: string | null;
  readonly peerTls: TlsSettings | null;
  readonly clientTls: TlsSettings | null;
  /**
   * Null means the rules of `quorate node`, where the admin token or a certificate from the client CA grants admin
   * access.
   */
  readonly etcdAccess: EtcdAccess | null;
};
