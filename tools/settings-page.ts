/** Makes the table of settings for the docs, from the schema that the member validates with. */
import { type About, aboutSetting, configFile, settingNames, variableOf } from '../node/config/settings.ts';

export function settingsPage(): string {
  const groups = Map.groupBy([...settingNames.map(aboutSetting), configFile], ({ group }) => group);
  const sections = [...groups].map(([group, rows]) => section(group, rows));
  return `${introduction}\n${sections.join('\n')}\n${memory}`;
}

const introduction = `<!-- Made by \`npm run docs\` from node/config/settings.ts: change it there. -->

# Settings of a member

Each setting can be given to \`quorate node\` as a flag, as an environment variable, or in the YAML file that \`--config\`
or \`QUORATE_CONFIG\` names, under the name of its flag without the dashes:

\`\`\`yaml
name: alice
election-timeout: 500ms
join: [http://10.0.0.1:2379, http://10.0.0.2:2379]
\`\`\`

A flag wins over a variable, a variable over the file. Times have a unit (\`100ms\`, \`1s\`, \`5m\`, \`2h\`, \`1d\`), sizes may
have one (\`512KiB\`, \`64MiB\`, \`1GB\`). Names, addresses and URLs may hold templates: \`{{hostname}}\`, \`{{private}}\` (this
machine's private address), \`{{interface eth0}}\`.

What is typed in the file means what it means in a flag: \`007\` and \`1.10\` stay as they are. YAML wants quotes around values with
braces or brackets: \`listen-client: '{{private}}:2379'\`. The file may be UTF-8, or UTF-16 with its byte order mark. Paths are taken
as they stand, so one with quotes, \`~\` or \`$HOME\` left in it is refused, unless a member's data is there already. An empty variable
counts as unset.
`;

const memory = `## Memory

What a member holds at the most, beside the 130 MiB of a member without keys and some 65 of RocksDB's buffers and cache. A member at work has
little of it: [performance.md](performance.md) says how much.

| what | limit |
|---|---|
| entries of the log | \`--max-log-size\`, and as much again that is kept for the next ones. Entries of some sizes take up to two thirds more than they count |
| more of them on a leader, for a member that gets a snapshot, is away or lags | an eighth of the container's memory, 256 MiB at the most; without a snapshot, no more than a quarter of the store |
| writes that wait | \`--max-writes-in-flight-size\` for clients of this member, and twice \`--max-uncommitted-size\` |
| answers that clients have not taken | an eighth of the container's memory, 256 MiB at the most |
| events that wait for a watcher | \`--watcher-queue-size\` for each |
| the last events, for watchers that come back | 8 MiB |
| newest versions of keys | 16 MiB |
| ranges that were lately read | 4 MiB, and as much again while others are being read |
| keys of leases, where there are users | 16 MiB |
| which keys there are not | 2 bytes a key, 32 MiB at the most |
| leases | some 200 bytes each, on the leader 500 |
| what is used no more and not collected yet, while large writes come in a row | some 64 MiB; less in a container below 512 MiB |
`;

function section(group: string, rows: readonly About[]): string {
  const lines = rows.map(({ flag, placeholder, fallback, help }) => {
    const usage = placeholder === null ? `--${flag}` : `--${flag} ${placeholder}`;
    return `| \`${usage}\` | \`${variableOf(flag)}\` | ${fallback === null ? '' : `\`${fallback}\``} | ${help} |`;
  });
  return `## ${group}\n\n| flag | variable | default | meaning |\n|---|---|---|---|\n${lines.join('\n')}\n`;
}
