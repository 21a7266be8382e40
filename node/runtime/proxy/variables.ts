/** The standard proxy variables. */

export function hasProxyVariable(): boolean {
  return Object.keys(process.env).some((name) => /^https?_proxy$/i.test(name));
}
