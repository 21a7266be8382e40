/** Image references, such as `quorate:1.2.3` or `registry.example:5000/team/quorate:1.2.3`. */

/**
 * The fully qualified reference that containerd, and therefore Kubernetes, uses. The default registry is Docker Hub.
 */
export function fullReference(repository: string, tag: string): string {
  const [first = '', ...rest] = repository.split('/');
  const isRegistry = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost');
  if (isRegistry) return `${repository}:${tag}`;
  return `docker.io/${rest.length === 0 ? 'library/' : ''}${repository}:${tag}`;
}

/** Whether `text` is a valid repository name, without a tag. */
export function isRepository(text: string): boolean {
  const registry = '(?:[A-Za-z0-9.-]+(?::\\d+)?/)?';
  const name = '[a-z0-9]+(?:(?:\\.|__?|-+)[a-z0-9]+)*';
  return new RegExp(`^${registry}${name}(?:/${name})*$`).test(text);
}
