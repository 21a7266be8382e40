/** The entry point of `quorate/client/node`. See entry.js. */
export * from '#client/node';
