/** Simulated code takes no time, so an expensive entry, such as the revocation of a huge lease, is modeled by a delay. */
import type { Command } from '../../../node/store/types.ts';
import type { Machine } from './machine.ts';

/** The machine's next batch with a matching command takes `durationMs` longer. The event loop stays free. */
export function slowDownEntry(machine: Machine, matches: (command: Command) => boolean, durationMs: number): void {
  const store = machine.member?.replica?.state.store;
  if (store == null) return;
  const { life } = machine.process!;
  const apply = store.apply.bind(store);
  store.apply = (entries, clients) => {
    if (!entries.some(({ proposal }) => proposal !== null && matches(proposal.command))) return apply(entries, clients);
    store.apply = apply;
    return life.operation(durationMs, () => {}).then(() => apply(entries, clients));
  };
}
