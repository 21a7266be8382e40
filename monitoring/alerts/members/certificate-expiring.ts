/** A certificate was not renewed in time, or the member has not loaded the new one. */
import { MEMBER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const certificateExpiring: Alert = {
  name: 'QuorateCertificateExpiring',
  severity: 'warning',
  for: '1h',
  expr: (labels) =>
    `min by (${MEMBER_LABELS}, use) (${series('quorate_certificate_not_after_seconds', labels)}) - time() < 7 * 86400`,
  summary:
    'The {{ $labels.use }} certificate of {{ $labels.pod }} in {{ $labels.namespace }}/{{ ' +
    '$labels.quorate_dev_cluster }} expires in {{ $value | humanizeDuration }}',
  description:
    'The certificate should already have been renewed. After it expires, connections with this member are rejected.',
};
