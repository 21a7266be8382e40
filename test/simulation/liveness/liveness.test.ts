import { test } from 'node:test';
import { assertFound } from '../bugs/assert-found.ts';
import { type Bug, readyWithoutProgress } from '../bugs/table.ts';
import { assertSeedsPass, listSeeds } from '../passing-seeds.ts';

test('in 10 seeds, a healthy quorum serves its clients beside permanently faulty members', async () => {
  await assertSeedsPass(listSeeds(1, 10), 'Liveness');
});

const bugs: readonly Bug[] = [
  { ...readyWithoutProgress, lastFoundBy: 63 },
  {
    name: 'lets leases expire while their keep-alives wait for a slow entry',
    finds: /expired although it was renewed in time/,
    file: 'node/server/leader-calls/leader-calls.ts',
    find: '    const { auth } = replica.state.servingStore();',
    replace: '    const { auth } = (await this.#confirmed()).store;',
    seeds: 20,
    lastFoundBy: 2,
  },
  {
    name: 'keeps leading although its disk hangs',
    finds: /no progress with a healthy quorum/,
    file: 'node/raft/leader.ts',
    find: 'if (core.isDiskStalled) {',
    replace: 'if (false) {',
    seeds: 300,
    lastFoundBy: 116,
  },
];

for (const bug of bugs) test(`the liveness mode finds a member that ${bug.name}`, () => assertFound('Liveness', bug));
