export * from '#client/node';
