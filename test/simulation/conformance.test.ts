// @test {"suite": "core"}

/** Runs the conformance suites of the real disk and engine against the simulated disk and the model engine. */
import { diskConformance } from '../../node/data-directory/testing/disk-conformance.ts';
import { engineConformance } from '../../node/data-directory/testing/engine-conformance.ts';
import { SimulatedDisk } from './machine/disk.ts';
import { openModelEngine } from './machine/engine.ts';
import { Life } from './machine/life.ts';
import { Random } from './random.ts';
import { Scheduler } from './scheduler.ts';

type Machine = { readonly disk: SimulatedDisk; life: Life; dispose(): Promise<void> };

/** A machine whose simulated time advances automatically, for suites that are unaware of the simulation. */
function machine(): Machine {
  const scheduler = new Scheduler();
  const settings = { latencyMs: 0.1, syncLatencyMs: 1, slowChance: 0.1, capacityBytes: 1 << 30 };
  let isDisposed = false;
  const pass = (): void => {
    while (scheduler.step());
    if (!isDisposed) setImmediate(pass);
  };
  setImmediate(pass);
  return {
    disk: new SimulatedDisk(scheduler, new Random('conformance'), settings),
    life: new Life(scheduler),
    dispose: async () => {
      isDisposed = true;
    },
  };
}

diskConformance('the simulated disk', async () => {
  const { disk, life, dispose } = machine();
  disk.directoryAt('/place');
  return { disk: disk.mount(life), directory: '/place', dispose };
});

engineConformance({
  name: 'the model',
  runs: 100,
  crashRuns: 200,
  create: async () => {
    const place = machine();
    return {
      open: () => openModelEngine(place.disk, place.life, '/state'),
      crash: async (random) => {
        place.life.kill();
        if (random() < 0.5) place.disk.loseProcess();
        else {
          place.disk.makeNamesDurable();
          place.disk.losePower();
        }
        place.life = new Life(place.disk.scheduler);
      },
      dispose: place.dispose,
    };
  },
});
