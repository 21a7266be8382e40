/** Detects the Kubernetes cluster's DNS domain. No API reports it, but it is in every pod's resolver search list. */
import { readFile } from 'node:fs/promises';

const USUAL_DOMAIN = 'cluster.local';

/** Falls back to `cluster.local` outside a pod, or in a pod that uses another DNS. */
export async function clusterDomain(resolverFile = '/etc/resolv.conf'): Promise<string> {
  const settings = await readFile(resolverFile, 'utf8').catch(() => '');
  return /^search\s(?:.*\s)?svc\.(\S+?)\.?(?:\s|$)/m.exec(settings)?.[1] ?? USUAL_DOMAIN;
}
