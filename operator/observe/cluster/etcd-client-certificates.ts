/** Reads from etcd's pod template whether it requires client certificates. */
import type { Container } from '../../kube/kinds.ts';

/** In etcd, a client CA alone also makes certificates mandatory. */
const FLAGS = ['client-cert-auth', 'trusted-ca-file'];
/** No file, or one of Go's spellings of false. */
const OFF = /^(?:|0|f|false)$/i;

/** @returns the flag or variable that requires them, or null */
export function findCertificateSetting(containers: readonly Container[]): string | null {
  return findEnabled(containers, FLAGS);
}

/** @returns a source of settings that the pod template does not show, or null */
export function findHiddenSettings(containers: readonly Container[]): string | null {
  return containers.some(({ envFrom }) => envFrom?.length) ? 'envFrom' : findEnabled(containers, ['config-file']);
}

function findEnabled(containers: readonly Container[], flags: readonly string[]): string | null {
  return containers.flatMap((container) => listSettings(container, flags)).find(({ isOn }) => isOn)?.name ?? null;
}

function listSettings(
  { command = [], args = [], env = [] }: Container,
  flags: readonly string[],
): { name: string; isOn: boolean }[] {
  // Many StatefulSets start etcd from a shell script, which is one argument.
  const words = [...command, ...args].flatMap((text) => text.replaceAll(/["']/g, '').split(/[\s;\\]+/));
  return flags.flatMap((flag) => {
    const variable = `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`;
    const inWords = words.flatMap((word) => {
      const [name = '', value = 'true'] = word.split('=');
      return [`--${flag}`, `-${flag}`, variable].includes(name) ? [{ name, isOn: !OFF.test(value) }] : [];
    });
    const inEnvironment = env
      .filter(({ name }) => name === variable)
      .map(({ name, value = '', valueFrom }) => ({ name, isOn: valueFrom !== undefined || !OFF.test(value) }));
    return [...inWords, ...inEnvironment];
  });
}
