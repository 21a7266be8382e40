// @test {"sharesProcess": false}

/**
 * Compares each procedure's scenarios with its transcript. After an intended change, regenerate the transcripts and
 * review their diff: node --test-update-snapshots operator/decide/transcripts.test.ts
 *
 * A transcript detects a change, not a wrong rule. The invariants and the simulation check the rules.
 */
import path from 'node:path';
import { test } from 'node:test';
import { scenarios as access } from '../procedures/access/testing/scenarios.ts';
import { scenarios as bootstrap } from '../procedures/bootstrap/testing/scenarios.ts';
import { scenarios as deletion } from '../procedures/deletion/testing/scenarios.ts';
import { scenarios as healing } from '../procedures/healing/testing/scenarios.ts';
import { scenarios as hibernation } from '../procedures/hibernation/testing/scenarios.ts';
import { scenarios as identity } from '../procedures/identity/testing/scenarios.ts';
import { scenarios as membership } from '../procedures/membership/testing/scenarios.ts';
import { scenarios as recovery } from '../procedures/recovery/testing/scenarios.ts';
import { scenarios as restore } from '../procedures/restore/testing/scenarios.ts';
import { scenarios as rollout } from '../procedures/rollout/testing/scenarios.ts';
import { scenarios as standby } from '../procedures/standby/testing/scenarios.ts';
import { scenarios as volumes } from '../procedures/volumes/testing/scenarios.ts';
import { Transcript } from './testing/transcript.ts';

const procedures = {
  access,
  bootstrap,
  deletion,
  healing,
  hibernation,
  identity,
  membership,
  recovery,
  restore,
  rollout,
  standby,
  volumes,
};

for (const [procedure, scenarios] of Object.entries(procedures)) {
  test(`the ${procedure} scenarios match their transcript`, (t) => {
    const texts = Object.entries(scenarios).map(([title, run]) => {
      const transcript = new Transcript();
      run(transcript);
      return `# ${title}\n${transcript.text}\n`;
    });
    const file = path.join(import.meta.dirname, '../procedures', procedure, 'testing/transcript.txt');
    t.assert.fileSnapshot(texts.join('\n'), file, { serializers: [String] });
  });
}
