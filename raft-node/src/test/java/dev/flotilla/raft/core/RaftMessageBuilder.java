package dev.flotilla.raft.core;

import java.util.ArrayList;
import java.util.List;

/** Builds a {@link Message} from named fields. A number that is not set is 0. */
final class RaftMessageBuilder {
  private final int from;
  private int to;
  private long term;
  private long lastLogIndex;
  private long lastLogTerm;
  private long prevIndex;
  private long prevTerm;
  private int prevChecksum;
  private long round;
  private long commitIndex;
  private long[] entryTerms = {};

  private RaftMessageBuilder(int from) {
    this.from = from;
  }

  static RaftMessageBuilder from(int from) {
    return new RaftMessageBuilder(from);
  }

  RaftMessageBuilder to(int to) {
    this.to = to;
    return this;
  }

  RaftMessageBuilder term(long term) {
    this.term = term;
    return this;
  }

  RaftMessageBuilder lastEntry(long lastLogIndex, long lastLogTerm) {
    this.lastLogIndex = lastLogIndex;
    this.lastLogTerm = lastLogTerm;
    return this;
  }

  RaftMessageBuilder after(long prevIndex, long prevTerm) {
    this.prevIndex = prevIndex;
    this.prevTerm = prevTerm;
    return this;
  }

  RaftMessageBuilder checksum(int prevChecksum) {
    this.prevChecksum = prevChecksum;
    return this;
  }

  RaftMessageBuilder round(long round) {
    this.round = round;
    return this;
  }

  RaftMessageBuilder commit(long commitIndex) {
    this.commitIndex = commitIndex;
    return this;
  }

  /** Gives {@link #append()} one entry for each of these terms. */
  RaftMessageBuilder entriesOfTerms(long... entryTerms) {
    this.entryTerms = entryTerms;
    return this;
  }

  Message.PreVoteRequest preVoteRequest() {
    return new Message.PreVoteRequest(from, to, term, lastLogIndex, lastLogTerm);
  }

  Message.PreVoteReply preVoteGranted() {
    return new Message.PreVoteReply(from, to, term, true);
  }

  Message.PreVoteReply preVoteDenied() {
    return new Message.PreVoteReply(from, to, term, false);
  }

  Message.VoteRequest voteRequest() {
    return new Message.VoteRequest(from, to, term, lastLogIndex, lastLogTerm, false);
  }

  Message.VoteRequest transferVoteRequest() {
    return new Message.VoteRequest(from, to, term, lastLogIndex, lastLogTerm, true);
  }

  Message.VoteReply voteGranted() {
    return new Message.VoteReply(from, to, term, true);
  }

  Message.VoteReply voteDenied() {
    return new Message.VoteReply(from, to, term, false);
  }

  Message.Heartbeat heartbeat() {
    return new Message.Heartbeat(from, to, term, round, commitIndex);
  }

  Message.HeartbeatReply heartbeatReply() {
    return new Message.HeartbeatReply(from, to, term, round);
  }

  Message.AppendEntries append() {
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < entryTerms.length; i++) {
      entries.add(TestReplica.entry(prevIndex + 1 + i, entryTerms[i]));
    }
    return append(entries);
  }

  Message.AppendEntries append(List<Entry> entries) {
    return new Message.AppendEntries(
        from, to, term, prevIndex, prevTerm, prevChecksum, commitIndex, entries);
  }

  Message.AppendEntriesReply appendedUpTo(long matchIndex) {
    return new Message.AppendEntriesReply(from, to, term, true, matchIndex, 0, 0, 0);
  }
}
