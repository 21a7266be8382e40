/** Returns the options for an outgoing TLS connection. Every client uses it, so that all accept the same CA files. */
export function outgoingTlsOptions<Options extends object>(
  options: Options,
): Options & { readonly allowPartialTrustChain: true } {
  const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as Options;
  // Go accepts an intermediate CA as a trust anchor. By default, OpenSSL requires a self-signed root.
  return { ...given, allowPartialTrustChain: true };
}
