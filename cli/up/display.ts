/** The output of `quorate up`: a live table on a terminal, and otherwise one line per event. */
import { roleOf } from '../members-view.ts';
import { renderTable } from '../terminal/table.ts';
import { type LocalMember, leaderOf } from './local-members.ts';

export interface Display {
  /** Prints an event. */
  note(line: string): void;
  members(members: readonly LocalMember[]): void;
  /** Removes the member table when it is outdated. */
  clear(): void;
}

export function localTable(members: readonly LocalMember[]): string[] {
  const rows = members.map(({ plan, view }) => {
    const status = view?.status ?? null;
    if (status === null) return [plan.name, plan.endpoint, 'starting or down', null, null];
    return [plan.name, plan.endpoint, roleOf(status), status.term ?? null, status.commit ?? null];
  });
  return renderTable(['MEMBER', 'ENDPOINT', 'ROLE', 'TERM', 'COMMIT'], rows);
}

/** Draws the table below the events, and redraws it when it changes. */
export class LiveDisplay implements Display {
  readonly #write: (text: string) => void;
  readonly #columns: () => number;
  #drawn: readonly string[] = [];

  /**
   * @param columns a function that returns the terminal width. Lines are cut to that width, because a wrapped line
   * cannot be redrawn.
   */
  constructor(write: (text: string) => void, columns: () => number) {
    this.#write = write;
    this.#columns = columns;
  }

  note(line: string): void {
    this.#redraw(this.#drawn, `${line}\n`);
  }

  members(members: readonly LocalMember[]): void {
    const lines = ['', ...localTable(members)].map((line) => line.slice(0, this.#columns() - 1));
    if (lines.join('\n') !== this.#drawn.join('\n')) this.#redraw(lines, '');
  }

  clear(): void {
    this.#redraw([], '');
  }

  #redraw(lines: readonly string[], above: string): void {
    const back = this.#drawn.length === 0 ? '' : `\x1b[${this.#drawn.length}F\x1b[0J`;
    this.#write(`${back}${above}${lines.map((line) => `${line}\n`).join('')}`);
    this.#drawn = lines;
  }
}

/** For files and pipes: prints the table once all members are healthy, then one line per change of role or term. */
export class LineDisplay implements Display {
  readonly #write: (text: string) => void;
  readonly #last = new Map<string, string>();
  #isTableShown = false;

  constructor(write: (text: string) => void) {
    this.#write = write;
  }

  note(line: string): void {
    this.#write(`${line}\n`);
  }

  members(members: readonly LocalMember[]): void {
    if (!this.#isTableShown) {
      if (members.some(({ view }) => view?.status?.state !== 'Member') || leaderOf(members) === null) return;
      this.#isTableShown = true;
      this.#write(`${localTable(members).join('\n')}\n`);
      for (const member of members) this.#last.set(member.plan.name, stateOf(member));
    }
    for (const member of members) {
      const state = stateOf(member);
      if (this.#last.get(member.plan.name) === state) continue;
      this.#last.set(member.plan.name, state);
      this.note(`${member.plan.name} ${state}`);
    }
  }

  clear(): void {}
}

function stateOf({ view }: LocalMember): string {
  const status = view?.status ?? null;
  if (status === null) return 'is not responding';
  if (status.state === 'Parked') return `is parked (${status.reason})`;
  return `is ${roleOf(status)}${status.term === undefined ? '' : ` in term ${status.term}`}`;
}
