/**
 * Reads the stand-ins for init containers in a test Job's pod. They test only admission and the kubelet's checks. Their
 * limits suit another program, so `quorate` may crash or crawl in them although the template works.
 */
import { imageTestContainer } from '../../api/names.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { TemplateTest } from '../types.ts';

/** Null unless a stand-in holds up the pod. The image has passed its test by then. */
export function checkStandIns({ spec, status }: Pod): TemplateTest | null {
  const current = status?.initContainerStatuses?.find(({ name, state }) => {
    const args = spec?.initContainers?.find((container) => container.name === name)?.args;
    const isStandIn = name !== imageTestContainer && args?.[0] === '--version';
    return isStandIn && state?.terminated?.exitCode !== 0;
  });
  if ((current?.state?.terminated ?? current?.lastState?.terminated) !== undefined) return { kind: 'Passed' };
  return current?.state?.running === undefined ? null : { kind: 'StandInRunning' };
}
