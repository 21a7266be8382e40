/// One member's Raft core (node/raft/), as pure functions. `handle` at the end is the entry point.
///
/// The three extensions to etcd-io/raft are marked "Extension". The model leaves out flow control (a leader may send any
/// part of its log at any time), snapshots, learners, reads and leadership transfers. Timeouts may expire at any time.
module member {
  pure val MEMBERS = [1, 2, 3, 4, 5]
  pure val NONE = 0

  /// `leaving` is empty unless the configuration is joint.
  type Config = { voters: Set[int], leaving: Set[int] }
  type Kind = Normal | ChangeVoters | LeaveJoint
  /// `config` is the configuration after the entry.
  type Entry = { term: int, kind: Kind, config: Config }
  type Position = { index: int, term: int }
  type Disk = { term: int, vote: int, commit: int, log: List[Entry] }

  type Body =
    | VoteRequest({ isPreVote: bool, last: Position, committed: Position })
    | VoteResponse({ isPreVote: bool, granted: bool, committed: Position })
    | AppendRequest({ previous: Position, entries: List[Entry], commit: int })
    | AppendResponse({ index: int })
    | Heartbeat({ commit: int, counter: int })
    | HeartbeatResponse({ counter: int })
  type Message = { sender: int, receiver: int, term: int, body: Body }

  type Role = Follower | PreCandidate | Candidate | Leader
  /// A heartbeat that announces the commit of a configuration, and awaits a response.
  type Notice = { counter: int, commit: int }
  type Peer = { id: int, matchIndex: int, knownCommit: int, notice: Notice }
  type Withheld = { index: int, informed: Set[int] }
  pure val NO_NOTICE = { counter: 0, commit: 0 }
  pure val NOT_WITHHELD: Withheld = { index: 0, informed: Set() }

  type Member = {
    id: int, term: int, vote: int, role: Role, leader: int, log: List[Entry], commit: int,
    // The last entry that is durable, handed to the state machine, and applied.
    durable: int, applying: int, applied: int,
    // The entry whose configuration is in effect. It survives a restart.
    configIndex: int,
    reapplyThrough: int,
    // A candidate's state.
    isEarly: bool, granted: Set[int], rejected: Set[int],
    // A leader's state. It had learned `reportedCommit` from others before its election.
    peers: List[Peer], reportedCommit: int, counter: int,
    // A former leader's state.
    withheld: Withheld,
    // `written` becomes `disk` at the next Sync, which also moves `replies` to `outbox`.
    written: Disk, disk: Disk, isWriting: bool, replies: List[Message], outbox: List[Message],
  }

  type Input =
    | Receive(Message)
    | Sync
    | Apply
    | Restart
    | Timeout
    | ForgetLeader
    | CampaignEarly
    | Propose
    | ProposeVoters(Set[int])
    | SendAppend({ peer: int, previous: int, last: int })
    | SendHeartbeat(int)

  // Logs and quorums. Log indexes start at 1, and entry 1 holds the initial configuration.

  pure def min(a: int, b: int): int = if (a < b) a else b
  pure def max(a: int, b: int): int = if (a > b) a else b
  pure def termAt(m: Member, index: int): int = if (index <= m.log.length()) m.log[index - 1].term else 0
  pure def position(m: Member, index: int): Position = { index: index, term: m.termAt(index) }
  pure def has(m: Member, p: Position): bool = m.termAt(p.index) == p.term
  pure def lastIndex(m: Member): int = m.log.length()
  pure def configAt(m: Member, index: int): Config = m.log[index - 1].config
  pure def config(m: Member): Config = m.configAt(m.configIndex)
  pure def changes(m: Member, after: int, through: int): List[int] =
    range(after + 1, through + 1).select(index => m.log[index - 1].kind != Normal)
  pure def lastChange(m: Member, through: int): int = m.changes(1, through).foldl(1, max)
  /// The last committed Configuration entry.
  pure def committedChange(m: Member): int = m.lastChange(m.commit)
  pure def commitTo(m: Member, index: int): Member = { ...m, commit: max(m.commit, index) }

  pure def allVoters(c: Config): Set[int] = c.voters.union(c.leaving)
  pure def otherVoters(m: Member): List[int] = MEMBERS.select(id => id != m.id and id.in(m.config().allVoters()))
  pure def isVoter(m: Member): bool = m.id.in(m.config().allVoters())
  pure def isQuorum(c: Config, ids: Set[int]): bool =
    Set(c.voters, c.leaving).forall(half => half == Set() or 2 * half.intersect(ids).size() > half.size())
  pure def hasQuorumWithout(c: Config, ids: Set[int]): bool = c.isQuorum(c.allVoters().exclude(ids))

  pure def message(m: Member, receiver: int, body: Body): Message =
    { sender: m.id, receiver: receiver, term: m.term, body: body }
  pure def send(m: Member, msg: Message): Member = { ...m, outbox: m.outbox.append(msg) }
  pure def sendWhenDurable(m: Member, msg: Message): Member = { ...m, replies: m.replies.append(msg) }

  // Extension: commit announcements (commit-notice.ts). A leader withholds a committed configuration until each quorum
  // of that configuration has a member that has persisted the commit.

  pure def isSafeToApply(m: Member, index: int, informed: Set[int]): bool =
    not(m.configAt(index).hasQuorumWithout(informed))

  pure def informedMembers(m: Member, index: int): Set[int] =
    m.peers.select(p => p.knownCommit >= index).foldl(Set(m.id), (ids, p) => ids.union(Set(p.id)))

  pure def isWithholding(m: Member): bool =
    if (m.role != Leader) m.withheld.index > m.applying
    else {
      val index = m.committedChange()
      index > max(m.applying, m.reportedCommit) and not(m.isSafeToApply(index, m.informedMembers(index)))
    }

  pure def withheldAfterLeading(m: Member): Withheld =
    if (m.isWithholding()) { index: m.committedChange(), informed: m.informedMembers(m.committedChange()) }
    else NOT_WITHHELD

  /// A later leader that reports the commit takes over the announcement.
  pure def recordLeaderCommit(m: Member, commit: int): Member =
    if (commit >= m.withheld.index) { ...m, withheld: NOT_WITHHELD } else m

  pure def recordVoterCommit(m: Member, voter: int, commit: int): Member =
    if (m.withheld == NOT_WITHHELD or commit < m.withheld.index) m
    else {
      val withheld = { ...m.withheld, informed: m.withheld.informed.union(Set(voter)) }
      val isOver = withheld.index <= m.applying or m.isSafeToApply(withheld.index, withheld.informed)
      { ...m, withheld: if (isOver) NOT_WITHHELD else withheld }
    }

  pure def updatePeer(m: Member, id: int, update: Peer => Peer): Member =
    { ...m, peers: m.peers.foldl([], (peers, p) => peers.append(if (p.id == id) update(p) else p)) }

  pure def sendHeartbeat(m: Member, p: Peer): Member =
    m.send(m.message(p.id, Heartbeat({ commit: min(p.matchIndex, m.commit), counter: m.counter })))

  pure def announceCommit(m: Member): Member = {
    val index = m.committedChange()
    val due = m.peers.select(p =>
      index > m.applying and p.notice == NO_NOTICE and p.knownCommit < index and p.matchIndex >= index)
    due.foldl(m, (leader, p) => {
      val notice = { counter: leader.counter + 1, commit: min(p.matchIndex, m.commit) }
      { ...leader, counter: notice.counter }.updatePeer(p.id, q => { ...q, notice: notice }).sendHeartbeat(p)
    })
  }

  pure def handleHeartbeat(m: Member, leader: int, commit: int, counter: int): Member = {
    val updated = m.commitTo(commit).recordLeaderCommit(commit)
    val response = m.message(leader, HeartbeatResponse({ counter: counter }))
    val isDurable = updated.committedChange() <= m.disk.commit
    if (isDurable) updated.send(response) else updated.sendWhenDurable(response)
  }

  pure def handleHeartbeatResponse(m: Member, peer: int, counter: int): Member =
    m.updatePeer(peer, p =>
      if (p.notice == NO_NOTICE or counter < p.notice.counter) p
      else { ...p, knownCommit: p.notice.commit, notice: NO_NOTICE })

  // Roles (transitions.ts)

  pure def becomeFollower(m: Member, leader: int): Member = {
    ...m, role: Follower, leader: leader, peers: [],
    withheld: if (m.role == Leader) m.withheldAfterLeading() else m.withheld,
  }

  pure def adoptTerm(m: Member, term: int): Member = { ...m.becomeFollower(NONE), term: term, vote: NONE }

  pure def trackPeers(m: Member): Member = {
    val kept = m.peers.select(p => p.id.in(m.config().allVoters()))
    val added = m.otherVoters().select(id => kept.select(p => p.id == id) == [])
    { ...m, peers: added.foldl(kept, (peers, id) =>
        peers.append({ id: id, matchIndex: 0, knownCommit: 0, notice: NO_NOTICE })) }
  }

  pure def appendNormal(m: Member): Member =
    { ...m, log: m.log.append({ term: m.term, kind: Normal, config: m.configAt(m.lastIndex()) }) }

  pure def becomeLeader(m: Member): Member =
    { ...m, role: Leader, leader: m.id, reportedCommit: if (m.withheld == NOT_WITHHELD) m.commit else m.applying }
      .trackPeers().appendNormal()

  // Elections (election.ts)

  pure def isPromotable(m: Member): bool =
    m.isVoter() and m.applied >= m.reapplyThrough and m.committedChange() <= max(m.configIndex, m.withheld.index)

  pure def voteRequest(m: Member, voter: int, isPreVote: bool): Message = {
    val request = { isPreVote: isPreVote, last: m.position(m.lastIndex()), committed: m.position(m.commit) }
    { ...m.message(voter, VoteRequest(request)), term: if (isPreVote) m.term + 1 else m.term }
  }

  pure def startElection(m: Member): Member =
    m.otherVoters().foldl(
      { ...m, role: Candidate, term: m.term + 1, vote: m.id, granted: Set(), rejected: Set() },
      (c, voter) => c.sendWhenDurable(c.voteRequest(voter, false)))

  pure def countVotes(m: Member): Member =
    if (not(m.config().hasQuorumWithout(m.rejected))) m.becomeFollower(NONE)
    else if (not(m.config().isQuorum(m.granted))) m
    else if (m.role == PreCandidate) m.startElection()
    else m.becomeLeader()

  pure def recordVote(m: Member, voter: int, isGranted: bool): Member =
    if (voter.in(m.granted.union(m.rejected))) m.countVotes()
    else if (isGranted) { ...m, granted: m.granted.union(Set(voter)) }.countVotes()
    else { ...m, rejected: m.rejected.union(Set(voter)) }.countVotes()

  pure def campaign(m: Member, isEarly: bool): Member =
    if (not(m.isPromotable())) m
    else m.otherVoters()
      .foldl(
        { ...m, role: PreCandidate, leader: NONE, isEarly: isEarly, granted: Set(), rejected: Set() },
        (c, voter) => c.send(c.voteRequest(voter, true)))
      .recordVote(m.id, true)

  /// Extension: early elections. Members campaign as soon as they lose the leader's connection, so they often campaign
  /// at the same time. All but one then withdraw.
  pure def yieldsTo(m: Member, candidate: int, last: Position): bool =
    m.role == PreCandidate and m.isEarly and (last != m.position(m.lastIndex()) or candidate < m.id)

  /// Extension: commit positions in vote messages. The position may be from a later term than the member's own.
  pure def learnCommit(m: Member, voter: int, committed: Position): Member =
    if (m.role == Leader or not(m.has(committed))) m
    else m.commitTo(committed.index).recordVoterCommit(voter, committed.index)

  pure def handleVoteRequest(m: Member, msg: Message, isPreVote: bool, last: Position, committed: Position): Member = {
    val own = m.position(m.lastIndex())
    val isGranted = and {
      m.applied >= m.reapplyThrough,
      msg.term >= m.term,
      m.vote == msg.sender or (m.vote == NONE and m.leader == NONE) or (isPreVote and msg.term > m.term),
      last.term > own.term or (last.term == own.term and last.index >= own.index),
    }
    val body = VoteResponse({ isPreVote: isPreVote, granted: isGranted, committed: m.position(m.commit) })
    val responded = m
      .sendWhenDurable({ ...m.message(msg.sender, body), term: if (isGranted) msg.term else m.term })
      .learnCommit(msg.sender, committed)
    if (not(isGranted)) responded
    else if (not(isPreVote)) { ...responded, vote: msg.sender }
    else if (m.yieldsTo(msg.sender, last)) responded.becomeFollower(NONE)
    else responded
  }

  pure def countResponse(m: Member, msg: Message, isPreVote: bool, isGranted: bool): Member =
    if (m.role != (if (isPreVote) PreCandidate else Candidate)) m
    else if (isGranted and msg.term != (if (isPreVote) m.term + 1 else m.term)) m
    else m.recordVote(msg.sender, isGranted)

  // Replication (follower.ts, leader.ts)

  pure def acknowledge(m: Member, leader: int, index: int): Member =
    m.sendWhenDurable(m.message(leader, AppendResponse({ index: index })))

  /// Keeps the matching entries. Only a conflict truncates the log.
  pure def overwrite(m: Member, previous: int, entries: List[Entry]): Member =
    range(0, entries.length()).foldl(m, (f, n) =>
      if (f.termAt(previous + n + 1) == entries[n].term) f
      else { ...f, log: f.log.slice(0, previous + n).append(entries[n]), durable: min(f.durable, previous + n) })

  pure def handleAppendRequest(m: Member, leader: int, previous: Position, entries: List[Entry], commit: int): Member = {
    val lastNew = previous.index + entries.length()
    val compared = min(m.commit, lastNew)
    val contradictsCommitted = previous.index <= m.commit and
      m.termAt(compared) != (if (compared == previous.index) previous.term else entries[compared - previous.index - 1].term)
    val informed = m.recordLeaderCommit(commit)
    if (contradictsCommitted) m
    // The leader may lack entries whose commit this member has learned from a vote message.
    else if (previous.index < m.commit) informed.acknowledge(leader, min(m.commit, max(commit, lastNew)))
    else if (not(m.has(previous))) informed
    else {
      val appended = informed.overwrite(previous.index, entries).commitTo(min(commit, lastNew))
      // The core defers this acknowledgement, which the model treats as lost.
      if (entries == [] and commit > m.commit) appended else appended.acknowledge(leader, lastNew)
    }
  }

  pure def commitIfQuorum(m: Member): Member =
    if (m.role != Leader) m
    else range(m.commit + 1, m.lastIndex() + 1).foldl(m, (leader, index) => {
      val holders = m.peers.select(p => p.matchIndex >= index)
        .foldl(if (m.durable >= index) Set(m.id) else Set(), (ids, p) => ids.union(Set(p.id)))
      if (m.termAt(index) == m.term and m.config().isQuorum(holders)) leader.commitTo(index) else leader
    })

  pure def handleAppendResponse(m: Member, peer: int, index: int): Member =
    m.updatePeer(peer, p => { ...p, matchIndex: max(p.matchIndex, index) }).commitIfQuorum()

  pure def sendAppend(m: Member, peer: int, previous: int, last: int): Member =
    m.send(m.message(peer,
      AppendRequest({ previous: m.position(previous), entries: m.log.slice(previous, last), commit: m.commit })))

  // Membership changes (proposals.ts, apply-configuration.ts). A configuration takes effect when it is applied.

  pure def mayChange(m: Member): bool =
    m.role == Leader and m.termAt(m.commit) == m.term and m.lastChange(m.lastIndex()) <= m.configIndex

  pure def appendChange(m: Member, kind: Kind, c: Config): Member =
    { ...m, log: m.log.append({ term: m.term, kind: kind, config: c }) }

  pure def proposeVoters(m: Member, voters: Set[int]): Member = {
    val old = m.config().voters
    val isSimple = old.union(voters).exclude(old.intersect(voters)).size() <= 1
    if (not(m.mayChange()) or m.config().leaving != Set()) m
    else m.appendChange(ChangeVoters, { voters: voters, leaving: if (isSimple) Set() else old })
  }

  pure def leaveJoint(m: Member): Member =
    if (m.config().leaving != Set() and m.mayChange()) m.appendChange(LeaveJoint, { ...m.config(), leaving: Set() })
    else m

  pure def reconfigure(m: Member): Member =
    if (m.role == Follower) m
    else if (not(m.isVoter())) m.becomeFollower(NONE)
    else if (m.role == Leader) m.trackPeers().commitIfQuorum()
    else m.countVotes()

  /// Applies the entries that the state machine has received, up to the first Configuration entry.
  pure def apply(m: Member): Member = {
    val pending = m.changes(m.applied, m.applying)
    if (pending == []) { ...m, applied: m.applying }
    else if (pending[0] <= m.configIndex) { ...m, applied: pending[0] }
    else { ...m, applied: pending[0], configIndex: pending[0] }.reconfigure()
  }

  // Storage (raft.ts: takeOutput)

  /// Starts a write if one is due. A new commit index alone causes none, unless it commits a configuration.
  pure def persist(m: Member): Member = {
    val commit = if (m.isWithholding()) max(m.written.commit, m.applying) else m.commit
    val last = m.written.log.length()
    val hasNewEntries = last != m.lastIndex() or m.written.log[last - 1].term != m.termAt(last)
    val change = m.committedChange()
    val commitsChange = change > m.written.commit and change <= commit
    if (hasNewEntries or commitsChange or m.term != m.written.term or m.vote != m.written.vote)
      { ...m, written: { term: m.term, vote: m.vote, commit: commit, log: m.log }, isWriting: true }
    else if (m.isWriting) m
    else { ...m, outbox: m.outbox.concat(m.replies), replies: [] }
  }

  pure def takeOutput(m: Member): Member = {
    val persisted = (if (m.role == Leader) m.leaveJoint().announceCommit() else m).persist()
    if (m.isWithholding()) persisted else { ...persisted, applying: max(m.applying, min(m.commit, m.durable)) }
  }

  /// Finishes all writes. A candidate's own vote and a leader's own entries count only from then on.
  pure def sync(m: Member): Member = {
    val synced =
      { ...m, disk: m.written, isWriting: false, durable: m.lastIndex(), outbox: m.outbox.concat(m.replies), replies: [] }
    if (not(m.isWriting)) m
    else if (m.role == Candidate) synced.recordVote(m.id, true).commitIfQuorum()
    else synced.commitIfQuorum()
  }

  /// An applied configuration is recorded on disk, and implies that its entry is committed.
  pure def durableCommit(m: Member): int = max(m.disk.commit, m.configIndex)

  pure def start(id: int, disk: Disk, configIndex: int): Member = {
    id: id, term: disk.term, vote: disk.vote, role: Follower, leader: NONE, log: disk.log, commit: disk.commit,
    durable: disk.log.length(), applying: 1, applied: 1, configIndex: configIndex, reapplyThrough: disk.commit,
    isEarly: false, granted: Set(), rejected: Set(), peers: [], reportedCommit: 0, counter: 0, withheld: NOT_WITHHELD,
    written: disk, disk: disk, isWriting: false, replies: [], outbox: [],
  }

  // Dispatch (raft.ts: step)

  pure def receive(m: Member, msg: Message): Member = {
    val current = if (msg.term > m.term) m.adoptTerm(msg.term) else m
    val isStale = msg.term < m.term
    val following = current.becomeFollower(msg.sender)
    val staleLeaderNotified = m.send(m.message(msg.sender, HeartbeatResponse({ counter: 0 })))
    match msg.body {
      | VoteRequest(r) =>
        // A member that knows a leader ignores campaigns for later terms.
        if ((msg.term > m.term and m.leader != NONE) or (isStale and not(r.isPreVote))) m
        else (if (r.isPreVote) m else current).handleVoteRequest(msg, r.isPreVote, r.last, r.committed)
      | VoteResponse(r) =>
        if (isStale) m
        else (if (r.isPreVote and r.granted) m else current)
          .countResponse(msg, r.isPreVote, r.granted).learnCommit(msg.sender, r.committed)
      | AppendRequest(r) =>
        if (isStale) staleLeaderNotified else following.handleAppendRequest(msg.sender, r.previous, r.entries, r.commit)
      | Heartbeat(r) => if (isStale) staleLeaderNotified else following.handleHeartbeat(msg.sender, r.commit, r.counter)
      | AppendResponse(r) => if (isStale) m else current.handleAppendResponse(msg.sender, r.index)
      | HeartbeatResponse(r) => if (isStale) m else current.handleHeartbeatResponse(msg.sender, r.counter)
    }
  }

  /// A leader fails CheckQuorum, unless it is a quorum by itself. Any other member starts a campaign.
  pure def timeOut(m: Member): Member = match m.role {
    | Leader => if (m.config().isQuorum(Set(m.id))) m else m.becomeFollower(NONE)
    | Follower => m.campaign(false)
    | _ => m.becomeFollower(NONE).campaign(false)
  }

  pure def handle(m: Member, input: Input): Member = takeOutput(match input {
    | Receive(msg) => m.receive(msg)
    | Sync => m.sync()
    | Apply => m.apply()
    | Restart => { ...start(m.id, { ...m.disk, commit: m.durableCommit() }, m.configIndex), outbox: m.outbox }
    | Timeout => m.timeOut()
    | ForgetLeader => if (m.role == Follower) { ...m, leader: NONE } else m
    | CampaignEarly => if (m.role == Follower) m.campaign(true) else m
    | Propose => if (m.role == Leader) m.appendNormal() else m
    | ProposeVoters(voters) => m.proposeVoters(voters)
    | SendAppend(s) => if (m.role == Leader) m.sendAppend(s.peer, s.previous, s.last) else m
    | SendHeartbeat(peer) => m.peers.select(p => p.id == peer).foldl(m, sendHeartbeat)
  })
}
