// @test {"releaseOnly": true}
/** The properties that `rewind` from the history, `rewind --from` and `import --prune` share. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { jsonField } from '../../client/bytes.ts';
import fc from '../fast-check.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { UpCluster } from './testing/cluster.ts';

/** Keys and values are Latin-1 text, so that they can hold any byte. */
type State = Readonly<Record<string, string>>;

const bytes = (text: string) => Buffer.from(text, 'latin1');
const text = (value: Uint8Array) => Buffer.from(value).toString('latin1');
const name = fc.array(fc.constantFrom('a', 'b', '/', 'x', '\xff'), { maxLength: 3 }).map((parts) => parts.join(''));
const states = fc.dictionary(
  fc.tuple(fc.constantFrom('p/', 'p/', 'p/x', 'p', 'p0'), name).map((parts) => parts.join('')),
  fc.constantFrom('', '1', '2', '\x00\xfe', 'long'.repeat(1000)),
  { minKeys: 5, maxKeys: 30, noNullPrototype: true },
);
const isSelected = ([key]: readonly [string, string]) => key.startsWith('p/') && !key.startsWith('p/x');

for (const source of ['history', 'backup', 'file'] as const) {
  test(`from a ${source}, only the range changes, it equals the wanted state, and the undo restores it`, async () => {
    await using cluster = await UpCluster.start(1);
    await using directory = await temporaryDirectory();
    const { client } = cluster;
    const read = async (): Promise<State> => {
      const items = [];
      for await (const item of client.range({ prefix: '' })) items.push(item);
      return Object.fromEntries(items.map(({ keyBytes, valueBytes }) => [text(keyBytes), text(valueBytes)]));
    };
    const write = async (state: State): Promise<number> => {
      let { revision } = await client.deleteAll();
      for (const [key, value] of Object.entries(state)) ({ revision } = await client.put(bytes(key), bytes(value)));
      return revision;
    };
    const succeed = async (args: readonly string[], input?: string): Promise<string> => {
      const { code, stderr } = await cluster.run(args, input);
      assert.equal(code, 0, stderr);
      return stderr;
    };
    const backups = join(directory.path, 'backups');
    const property = fc.property(states, states, async (drawn, other) => {
      const wanted = { ...drawn, 'p/always': 'wanted' };
      const revision = await write(wanted);
      if (source === 'backup') await succeed(['backup', 'run', `--to=${backups}`]);
      // A prune must keep a key.
      const present = { ...other, 'p/always': 'present' };
      await write(present);
      const lines = Object.entries(wanted)
        .filter(([key]) => key.startsWith('p/'))
        .map(([key, value]) =>
          JSON.stringify({ ...jsonField('key', bytes(key)), ...jsonField('value', bytes(value)) }),
        );
      const command = {
        history: ['rewind', 'p/', '--prefix', `--to=${revision}`],
        backup: ['rewind', 'p/', '--prefix', `--to=${revision}`, `--from=${backups}`],
        file: ['import', '-', '--prune', '--from-prefix=p/', '--to-prefix=p/'],
      }[source];
      const printed = await succeed([...command, '--exclude=p/x', '--yes'], lines.join('\n'));
      const outside = Object.entries(present).filter((entry) => !isSelected(entry));
      assert.deepEqual(await read(), Object.fromEntries([...outside, ...Object.entries(wanted).filter(isSelected)]));
      await succeed([.../^to undo: quorate (.*)$/m.exec(printed)![1]!.split(' '), '--yes']);
      assert.deepEqual(await read(), present);
    });
    await fc.assert(property, { numRuns: 8 });
  });
}
