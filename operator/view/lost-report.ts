/** A command reports in its termination message, which some runtimes drop (kata-containers/kata-containers#10758). */
import { OLDEST_PEER_RELEASE } from '../../node/formats/peer-releases.ts';

export const LOST_REPORT_ADVICE: string =
  `check that the image is version ${OLDEST_PEER_RELEASE} or later (spec.image), and that the container runtime keeps ` +
  'termination messages (spec.podTemplate.runtimeClassName)';
