/** The packages that the bundles load from `node_modules`. They contain all others. */
export const externalPackages: readonly string[] = [
  'rocksdb-native',
  // The bundles pass its objects and errors to each other.
  'commander',
  // The client library is not bundled, so this package is installed in any case.
  'eventsource-parser',
  // The member serves its browser build to the console.
  'diff',
  // These are large and often unused, and V8 keeps the whole source of a bundle in memory.
  '@aws-sdk/client-s3',
  '@azure/identity',
  '@azure/storage-blob',
  '@peculiar/x509',
  'jiti',
  'reflect-metadata',
  'undici',
  'yaml',
  // Peer dependencies of @peculiar/x509, which Yarn would not install.
  '@peculiar/asn1-schema',
  'asn1js',
];
