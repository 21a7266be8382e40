/** Bugs that the directed runs must find. Each is injected into the model and into the core. */
export type Edit = { readonly find: string; readonly replace: string };

export type InjectedBug = {
  readonly name: string;
  /** The run in scenarios.qnt that exposes the bug, and the invariant that it then violates. */
  readonly scenario: string;
  readonly invariant: string;
  /** An edit of member.qnt. */
  readonly model: Edit;
  /** An edit of a file in node/raft/. */
  readonly core: Edit & { readonly file: string };
};

export const INJECTED_BUGS: readonly InjectedBug[] = [
  {
    name: 'acknowledges its commit index to a leader that may lack it',
    scenario: 'commitFromLaterTermTest',
    invariant: 'matchIndexesAreTrue',
    model: { find: 'min(m.commit, max(commit, lastNew))', replace: 'm.commit' },
    core: { file: 'follower.ts', find: 'Math.min(core.log.committed, verifiedIndex)', replace: 'core.log.committed' },
  },
  {
    name: 'confirms an announcement before it is durable',
    scenario: 'crashBeforeAnnouncementIsDurableTest',
    invariant: 'everyQuorumKnows',
    model: { find: 'updated.committedChange() <= m.disk.commit', replace: 'true' },
    core: {
      file: 'follower.ts',
      find: 'log.lastCommittedConfiguration <= core.durableHardState.commit',
      replace: 'true',
    },
  },
  {
    name: 'takes any heartbeat response as the confirmation of an announcement',
    scenario: 'lateHeartbeatResponseTest',
    invariant: 'everyQuorumKnows',
    model: { find: ' or counter < p.notice.counter', replace: '' },
    core: { file: 'commit-notice.ts', find: ' || counter < peer.notice.counter', replace: '' },
  },
];
