/// A cluster of members, its invariants, and the random steps that the simulator samples.
module cluster {
  import member.* from "./member"

  var members: int -> Member
  /// The messages in flight, oldest first. A message may be delivered in any order, repeatedly, or never.
  var network: List[Message]
  /// The last step, which replay.ts repeats on the real core.
  var lastStep: { id: int, inputs: List[Input], sent: List[Message] }
  /// What the invariants need to know about the past.
  var history: {
    leaders: List[{ id: int, term: int, log: List[Entry] }],
    // Each committed entry, with the term in which it was committed.
    committed: List[{ entry: Entry, term: int }],
    // The configurations that a leader has committed and applied.
    announced: Set[{ index: int, config: Config }],
  }

  pure val IDS = MEMBERS.foldl(Set(), (ids, id) => ids.union(Set(id)))
  val leaders = IDS.filter(id => members.get(id).role == Leader)
  // Sets of members or logs would read better, but the simulator spends most of its time hashing them.
  def every(ids: Set[int], holds: Member => bool): bool = ids.forall(id => holds(members.get(id)))

  action initWith(voters: Set[int]): bool = {
    val entry = { term: 1, kind: Normal, config: { voters: voters, leaving: Set() } }
    all {
      members' = IDS.mapBy(id => start(id, { term: 1, vote: NONE, commit: 1, log: [entry] }, 1)),
      network' = [],
      lastStep' = { id: 1, inputs: [], sent: [] },
      history' = { leaders: [], committed: [{ entry: entry, term: 1 }], announced: Set() },
    }
  }

  /// One member handles some inputs. `remaining` is the network without the messages that the step consumes.
  action perform(id: int, inputs: List[Input], remaining: List[Message]): bool = {
    val result = inputs.foldl({ m: members.get(id), history: history }, (before, input) => {
      val m = before.m.handle(input)
      val past = before.history
      val hasAnnounced = before.m.role == Leader and m.configIndex > max(before.m.configIndex, m.reportedCommit)
      val hasAppended = m.role == Leader and m.lastIndex() != before.m.lastIndex()
      val known = past.committed.length()
      { m: m, history: {
        leaders: if (hasAppended) past.leaders.append({ id: id, term: m.term, log: m.log }) else past.leaders,
        committed: range(known, max(known, m.commit))
          .foldl(past.committed, (committed, n) => committed.append({ entry: m.log[n], term: m.term })),
        announced:
          if (hasAnnounced) past.announced.union(Set({ index: m.configIndex, config: m.config() })) else past.announced,
      } }
    })
    all {
      members' = members.set(id, { ...result.m, outbox: [] }),
      network' = remaining.concat(result.m.outbox),
      lastStep' = { id: id, inputs: inputs, sent: result.m.outbox },
      history' = result.history,
    }
  }

  // The five properties in figure 3 of the Raft paper

  pure def hasEntry(log: List[Entry], n: int, entry: Entry): bool =
    n < log.length() and log[n].term == entry.term and log[n].kind == entry.kind

  pure def sharePrefix(a: List[Entry], b: List[Entry], count: int): bool =
    count <= a.length() and range(0, count).select(n => not(b.hasEntry(n, a[n]))) == []

  def earlierStates(m) = history.leaders.select(past => past.term == m.term)

  val electionSafety = leaders.every(m => m.earlierStates().select(past => past.id != m.id) == [])

  val leaderAppendOnly =
    leaders.every(m => m.earlierStates().select(past => not(sharePrefix(past.log, m.log, past.log.length()))) == [])

  // The next two properties can break only for the member that took the last step.

  val logMatching = {
    val a = members.get(lastStep.id).log
    IDS.every(m => {
      val equalTerms = range(0, min(a.length(), m.lastIndex())).select(n => a[n].term == m.log[n].term)
      sharePrefix(a, m.log, equalTerms[equalTerms.length() - 1] + 1)
    })
  }

  val stateMachineSafety = {
    val m = members.get(lastStep.id)
    m.applied <= m.commit and 0.to(m.commit - 1).forall(n => m.log.hasEntry(n, history.committed[n].entry))
  }

  val leaderCompleteness = leaders.every(m => history.committed.indices().forall(n =>
    history.committed[n].term <= m.term implies m.log.hasEntry(n, history.committed[n].entry)))

  // The properties that the extensions could break, or must provide

  /// A follower has persisted the leader's log through its match index, unless it has moved on to a later term.
  val matchIndexesAreTrue = leaders.every(m => m.peers.indices().forall(n => {
    val disk = members.get(m.peers[n].id).disk
    disk.term > m.term or sharePrefix(m.log, disk.log, m.peers[n].matchIndex)
  }))

  /// Once a leader applies a configuration, each quorum of it has a member that durably knows of the commit. A leader
  /// does not announce a commit that it learned from others before its election.
  val everyQuorumKnows = history.announced.forall(a =>
    not(a.config.hasQuorumWithout(IDS.filter(id => members.get(id).durableCommit() >= a.index))))

  val safety = and {
    electionSafety, leaderAppendOnly, logMatching, leaderCompleteness, stateMachineSafety,
    matchIndexesAreTrue, everyQuorumKnows,
  }

  // Sampling. The weights favor progress, because uniform choices would rarely get beyond the first election.

  pure val PROMPTLY = [Sync, Apply, Sync]
  pure val VOTER_SETS = IDS.powerset().exclude(Set(Set()))

  action init = {
    nondet count = 2.to(5).oneOf()
    initWith(1.to(count))
  }

  /// Sends each follower the entries that it lacks.
  pure def replicate(m: Member): List[Input] =
    m.peers.foldl([], (inputs, p) =>
      inputs.append(SendAppend({ peer: p.id, previous: max(p.matchIndex, 1), last: m.lastIndex() })))

  action deliverAny(followUp: List[Input]): bool = {
    nondet a = network.indices().oneOf()
    nondet b = network.indices().oneOf()
    nondet isDuplicated = 1.to(20).oneOf()
    // Prefer recent messages, so that old ones arrive much later.
    val n = max(a, b)
    val remaining = if (isDuplicated == 1) network else network.slice(0, n).concat(network.slice(n + 1, network.length()))
    perform(network[n].receiver, [Receive(network[n])].concat(followUp), remaining)
  }

  action lead(followUp: List[Input]): bool = {
    nondet id = leaders.oneOf()
    nondet peer = IDS.exclude(Set(id)).oneOf()
    nondet voters = VOTER_SETS.oneOf()
    val m = members.get(id)
    nondet previous = 1.to(m.lastIndex()).oneOf()
    nondet last = previous.to(m.lastIndex()).oneOf()
    nondet roll = 1.to(10).oneOf()
    val inputs =
      if (roll <= 6 and m.mayChange() and m.config().leaving == Set()) [ProposeVoters(voters), SendHeartbeat(peer)]
      else if (roll <= 6) m.replicate()
      else if (roll <= 7) [Propose]
      else if (roll <= 8) [SendAppend({ peer: peer, previous: previous, last: last })]
      else [SendHeartbeat(peer)]
    perform(id, inputs.concat(followUp), network)
  }

  action anyMember(choices: Set[List[Input]], followUp: List[Input]): bool = {
    nondet id = IDS.oneOf()
    nondet inputs = choices.oneOf()
    perform(id, inputs.concat(followUp), network)
  }

  action step = {
    nondet roll = 1.to(100).oneOf()
    nondet pace = 1.to(10).oneOf()
    val followUp = if (pace == 1) [] else if (pace == 2) [Sync] else PROMPTLY
    if (roll <= 2) anyMember(Set([Restart], [Timeout], [ForgetLeader, CampaignEarly]), followUp)
    else if (roll <= 10) anyMember(Set([Sync], [Apply], PROMPTLY, [ForgetLeader]), [])
    else if (network != [] and roll <= 100 - 40 / network.length()) deliverAny(followUp)
    else if (leaders != Set()) lead(followUp)
    else anyMember(Set([Timeout], [ForgetLeader], [ForgetLeader, CampaignEarly]), followUp)
  }
}
