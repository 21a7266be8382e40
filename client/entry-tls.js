/** The entry point of `quorate/client/tls`. See entry.js. */
export * from '#client/tls';
