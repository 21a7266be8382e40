/// Directed runs, for interleavings that sampling rarely or never reaches.
module scenarios {
  import member.* from "./member"
  import cluster.* from "./cluster"

  action give(id: int, inputs: List[Input]): bool = perform(id, inputs, network)

  /// The receiver handles all messages in flight from these senders, and then `followUp`.
  action deliverThen(senders: Set[int], receiver: int, followUp: List[Input]): bool = {
    def isDue(msg) = msg.sender.in(senders) and msg.receiver == receiver
    val inputs = network.select(isDue).foldl([], (received, msg) => received.append(Receive(msg)))
    perform(receiver, inputs.concat(followUp), network.select(msg => not(isDue(msg))))
  }

  action deliver(sender: int, receiver: int): bool = deliverThen(Set(sender), receiver, PROMPTLY)

  run roundTrip(id: int, others: List[int]): bool =
    others.length().reps(n => deliver(id, others[n]).then(deliver(others[n], id)))

  /// A pre-vote and a vote, which must reach exactly the missing members of a quorum.
  run elect(id: int, voters: List[int]): bool =
    give(id, [Timeout]).then(2.reps(_ => roundTrip(id, voters))).expect(members.get(id).role == Leader)

  action sendLog(id: int, peer: int, last: int): bool = give(id, [SendAppend({ peer: peer, previous: 1, last: last })])

  run replicateTo(id: int, peers: List[int]): bool =
    peers.length().reps(n => sendLog(id, peers[n], members.get(id).lastIndex())).then(roundTrip(id, peers))

  action loseMessages = perform(1, [], [])

  /// Member 2 learns from a pre-vote that entries 2 and 3 were committed in term 4. It then acknowledges a delayed append
  /// from member 5, which still leads term 3 and has neither entry.
  run commitFromLaterTermTest =
    initWith(1.to(5))
      .then(elect(1, [3, 4]))
      .then(give(1, [Propose, Sync]))
      .then(loseMessages)
      .then(replicateTo(1, [2]))
      // Member 5 first learns of term 2 from a rejection.
      .then(give(5, [Timeout])).then(roundTrip(5, [3])).then(loseMessages)
      .then(elect(5, [3, 4]))
      // Member 1 steps down, learns of term 3, and commits its entries in term 4.
      .then(give(1, [Timeout, Timeout])).then(roundTrip(1, [3])).then(loseMessages)
      .then(elect(1, [3, 4]))
      .then(replicateTo(1, [3, 4]))
      // Member 4 learns of the commit only through entry 3, and passes it on.
      .then(sendLog(1, 4, 3)).then(deliver(1, 4))
      .then(give(4, [Timeout])).then(give(2, [ForgetLeader])).then(deliver(4, 2))
      .expect(members.get(2).commit == 3 and members.get(2).term == 2)
      .then(sendLog(5, 2, 1))
      .then(roundTrip(5, [2]))
      .expect(members.get(5).role == Leader)
      .expect(safety)

  /// The leader of two voters proposes its own removal. Member 2 must learn of the commit, or it can never be elected.
  run leaderRemovesItself =
    initWith(Set(1, 2)).then(elect(1, [2])).then(replicateTo(1, [2])).then(give(1, [ProposeVoters(Set(2)), Sync]))

  /// Member 2 receives the announcement, but crashes before its write is durable.
  run crashBeforeAnnouncementIsDurableTest =
    leaderRemovesItself
      .then(replicateTo(1, [2]))
      .then(deliverThen(Set(1), 2, [Restart]))
      .then(deliver(2, 1))
      .expect(safety)

  /// The response to an earlier heartbeat arrives while the announcement is still in flight.
  run lateHeartbeatResponseTest =
    leaderRemovesItself
      .then(sendLog(1, 2, 3))
      .then(deliver(1, 2))
      .then(give(1, [SendHeartbeat(2)]))
      .then(roundTrip(1, [2]))
      .expect(safety)

  /// The announcement is lost, and the leader steps down.
  run announcementIsLost =
    leaderRemovesItself
      .then(replicateTo(1, [2]))
      .then(loseMessages)
      .then(give(1, [Timeout]))
      .expect(members.get(1).isWithholding())

  /// Member 2 learns of the commit from a pre-vote response, and no longer needs a vote.
  run commitInVoteResponseTest =
    announcementIsLost
      .then(give(2, [Timeout]))
      .then(roundTrip(2, [1]))
      .expect(members.get(2).role == Leader)
      .expect(safety)

  /// The former leader is elected again under the old configuration, and must still withhold the new one.
  run withholdingLeaderIsReelectedTest =
    announcementIsLost
      .then(give(2, [ForgetLeader]))
      .then(elect(1, [2]))
      .expect(members.get(1).isWithholding())
      .then(replicateTo(1, [2]))
      .then(roundTrip(1, [2]))
      .expect(members.get(1).config().voters == Set(2))
      .expect(safety)
}
