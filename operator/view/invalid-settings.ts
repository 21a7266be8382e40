/** Decides what an error in `spec.config.settings` says about the new template. */
import type { ClusterView } from './cluster-view.ts';

/** The error, unless members have shown that their image accepts or ignores the settings. */
export function findSuspectSettings(view: ClusterView): string | null {
  const { settingsError, templateHashes } = view.observed;
  if (settingsError === undefined || view.sets.Voters?.proven?.hash === templateHashes.Voters) return null;
  const isAccepted = view.instances.some(
    ({ isHealthy, pod, set }) => isHealthy && pod?.templateHash === templateHashes[set],
  );
  return isAccepted ? null : settingsError;
}

/** The error, if a member is certain to exit with it. Another version may have other settings and ranges. */
export function findInvalidSettings(view: ClusterView): string | null {
  return isImageOfOperatorVersion(view) || wasRejected(view) ? findSuspectSettings(view) : null;
}

export function invalidSettingsAdvice(error: string): string {
  return `the new pod template is invalid (${error}): revert or fix the spec`;
}

/** The operator is upgraded, and the members keep the image for which its predecessor has checked the settings. */
function wasRejected({ status: { failedTemplate }, observed }: ClusterView): boolean {
  return failedTemplate?.reason === 'InvalidSettings' && failedTemplate.hash === observed.templateHashes.Voters;
}

function isImageOfOperatorVersion({ spec, status, observed }: ClusterView): boolean {
  if (status.image === observed.operatorImage) return true;
  // A mirror has the same release under another name. Its version is known once the members have run it.
  if (status.image === status.lastGoodImage) return status.currentVersion === observed.operatorVersion;
  return status.image === spec.image && spec.version === observed.operatorVersion;
}
