/**
 * Repeats a trace of the model on the real core. After every step, the member's state and the messages that it sent must
 * equal the model's. The model has no flow control, so it chooses the appends, and the core's own are dropped.
 */
import assert from 'node:assert/strict';
import type { TestMember, TestOptions } from '../../node/raft/testing/member.ts';
import { encodeTarget } from '../../node/raft/testing/state-machine.ts';
import { type Entry, EntryKind, type MemberId, type Message } from '../../node/raft/types.ts';
import type { Input, ModelEntry, ModelMember, ModelMessage, Trace } from './trace.ts';

const UNLIMITED = 1 << 30;
const OPTIONS: Omit<TestOptions, 'id'> = {
  electionTicks: 2,
  heartbeatTicks: 1,
  random: () => 0,
  maxEntriesBytesPerMessage: UNLIMITED,
  maxInflightMessages: 64,
  maxInflightBytes: UNLIMITED,
  maxUncommittedBytes: UNLIMITED,
  diskStallTicks: UNLIMITED,
  maxUnappliedBytes: UNLIMITED,
  maxCommittedBytesPerOutput: UNLIMITED,
};
const VALUE = new Uint8Array([1]);

/** @param Member `TestMember`, or its copy in a tree with an injected bug */
export function replay({ name, states }: Trace, Member: typeof TestMember): void {
  const sent: Message[] = [];
  const members = new Map<MemberId, TestMember>();
  for (const [id, { log }] of states[0]!.members) members.set(id, start(Member, id, log[0]!.config.voters, sent));
  for (const [n, state] of states.entries()) {
    const { id, inputs } = state.lastStep;
    const member = members.get(id)!;
    for (const input of inputs) {
      give(member, input, sent);
      member.collect();
    }
    assert.deepEqual(
      { ...coreState(member), sent: sent.splice(0).filter(isCompared) },
      { ...modelState(state.members.get(id)!), sent: state.lastStep.sent.map(toMessage).filter(isCompared) },
      `member ${id} differs from the model after step ${n} of ${name}: ${inputs.map(({ tag }) => tag).join(', ')}`,
    );
  }
}

function start(Member: typeof TestMember, id: MemberId, voters: readonly MemberId[], sent: Message[]): TestMember {
  const configuration = { voters, leaving: null, learners: [] };
  const disk = {
    hardState: { term: 1, vote: 0, commit: 1 },
    base: { index: 1, term: 1 },
    entries: [],
    configuration: { configuration, index: 1 },
    checkpoint: { index: 1, term: 1, digest: 0, configuration, configurationIndex: 1 },
  };
  const ignore = (): void => {};
  return new Member(
    disk,
    { ...OPTIONS, id },
    {
      sent: (message) => sent.push(message),
      stepped: ignore,
      happened: ignore,
      applied: ignore,
      readConfirmed: ignore,
      readDropped: ignore,
      snapshotNeeded: ignore,
    },
  );
}

function give(member: TestMember, input: Input, sent: Message[]): void {
  const { raft } = member;
  switch (input.tag) {
    case 'Receive':
      return member.step(toMessage(input.value));
    case 'Sync':
      while (member.finishWrite());
      return;
    case 'Apply':
      while (member.committed[0]?.kind === EntryKind.Normal) member.apply();
      return void member.apply();
    case 'Restart':
      member.crash();
      return member.start();
    case 'Timeout':
      return timeOut(member, sent);
    case 'ForgetLeader':
      return raft.forgetLeader(raft.leader);
    case 'CampaignEarly':
      if (raft.role === 'Follower') raft.campaign('LeaderLost');
      return;
    case 'Propose':
      return void raft.propose([VALUE]);
    case 'ProposeVoters':
      return void raft.proposeConfiguration(encodeTarget({ voters: input.value, learners: [] }));
    case 'SendHeartbeat':
      if (raft.role === 'Leader') raft.reportReachable(input.value);
      return;
    case 'SendAppend':
      return;
  }
}

/** The heartbeats and repeated vote requests before the timeout are lost. */
function timeOut(member: TestMember, sent: Message[]): void {
  const { raft } = member;
  if (raft.role === 'Follower') return raft.campaign('Timeout');
  const wasLeader = raft.role === 'Leader';
  const count = sent.length;
  raft.tick();
  // A follower may still count as active in the first CheckQuorum.
  for (let ticks = 1; ticks < 2 * OPTIONS.electionTicks && raft.role === 'Leader'; ticks++) raft.tick();
  member.collect();
  sent.length = count;
  if (!wasLeader) raft.tick();
}

function isCompared(message: Message): boolean {
  const isRejection = message.kind === 'AppendResponse' && message.rejected;
  return message.kind !== 'AppendRequest' && message.kind !== 'TimeoutNow' && !isRejection;
}

function toMessage({ sender, receiver, term, body }: ModelMessage): Message {
  const address = { from: sender, to: receiver, term };
  switch (body.tag) {
    case 'VoteRequest': {
      const { last, ...fields } = body.value;
      return { kind: body.tag, ...address, ...fields, lastIndex: last.index, lastTerm: last.term, isTransfer: false };
    }
    case 'VoteResponse':
      return { kind: body.tag, ...address, ...body.value };
    case 'AppendRequest': {
      const { previous, commit } = body.value;
      const entries = body.value.entries.map((entry, n) => toEntry(entry, previous.index + 1 + n));
      return {
        kind: body.tag,
        ...address,
        previousIndex: previous.index,
        previousTerm: previous.term,
        entries,
        commit,
      };
    }
    case 'AppendResponse':
      return { kind: body.tag, ...address, index: body.value.index, rejected: false, hintIndex: 0, hintTerm: 0 };
    case 'Heartbeat':
      return { kind: body.tag, ...address, commit: body.value.commit, readCounter: body.value.counter };
    case 'HeartbeatResponse':
      return { kind: body.tag, ...address, readCounter: body.value.counter };
  }
}

function toEntry({ term, kind, config }: ModelEntry, index: number): Entry {
  if (kind.tag === 'Normal') return { term, index, kind: EntryKind.Normal, data: VALUE };
  const data = kind.tag === 'LeaveJoint' ? new Uint8Array() : encodeTarget({ voters: config.voters, learners: [] });
  return { term, index, kind: EntryKind.Configuration, data };
}

function coreState({ raft, disk, committed }: TestMember): object {
  const { term, vote, role, leader, commit, durableIndex, applied, configuration, peers } = raft.status();
  const describe = (entries: readonly Entry[]) => entries.map((e) => [e.term, e.kind === EntryKind.Configuration]);
  return {
    term,
    vote,
    role,
    leader,
    commit,
    applied,
    durable: durableIndex,
    applying: applied + committed.length,
    log: describe(raft.entriesFrom(2, UNLIMITED)),
    config: { voters: configuration.voters, leaving: configuration.leaving ?? [] },
    peers: peers.map(({ id, match }) => [id, match]),
    disk: {
      ...disk.hardState,
      commit: Math.max(disk.hardState.commit, disk.configuration.index),
      log: describe(disk.entries),
    },
  };
}

function modelState({ role, log, configIndex, peers, disk, ...member }: ModelMember): object {
  const { term, vote, leader, commit, durable, applying, applied } = member;
  const describe = (entries: readonly ModelEntry[]) => entries.slice(1).map((e) => [e.term, e.kind.tag !== 'Normal']);
  return {
    term,
    vote,
    leader,
    commit,
    durable,
    applying,
    applied,
    role: role.tag,
    log: describe(log),
    config: log[configIndex - 1]!.config,
    peers: peers.map(({ id, matchIndex }) => [id, matchIndex]),
    disk: { ...disk, commit: Math.max(disk.commit, configIndex), log: describe(disk.log) },
  };
}
