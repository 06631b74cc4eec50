package dev.flotilla.raft.wire;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.core.EntryKind;
import dev.flotilla.raft.core.MembershipCodec;
import dev.flotilla.raft.core.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts Raft messages and entries to and from their protobuf wire format. Encoding wraps
 * payloads instead of copying them. {@link Message} describes the fields that extend textbook Raft.
 * An entry's stamp is its timestamp.
 */
public final class MessageCodec {
  private MessageCodec() {}

  /**
   * Encodes a message.
   *
   * @param incarnation the sending replica's (hazard H50 in docs/internals/hazards.md)
   * @param groupMillis the group's time at the sender, or 0 if unknown
   */
  public static RaftMessage encode(int group, Message message, long incarnation, long groupMillis) {
    RaftMessage.Builder wire =
        RaftMessage.newBuilder()
            .setGroup(group)
            .setIncarnation(incarnation)
            .setGroupMillis(groupMillis)
            .setFrom(message.from())
            .setTo(message.to())
            .setTerm(message.term());
    switch (message) {
      case Message.PreVoteRequest m ->
          wire.getPreVoteRequestBuilder()
              .setLastLogIndex(m.lastLogIndex())
              .setLastLogTerm(m.lastLogTerm());
      case Message.PreVoteReply m ->
          wire.getPreVoteReplyBuilder().setGranted(m.granted()).setRemovedAt(m.removedAt());
      case Message.VoteRequest m ->
          wire.getVoteRequestBuilder()
              .setLastLogIndex(m.lastLogIndex())
              .setLastLogTerm(m.lastLogTerm())
              .setLeadershipTransfer(m.leadershipTransfer());
      case Message.VoteReply m -> wire.getVoteReplyBuilder().setGranted(m.granted());
      case Message.AppendEntries m -> encodeAppend(m, wire);
      case Message.AppendEntriesReply m ->
          wire.getAppendEntriesReplyBuilder()
              .setSuccess(m.success())
              .setMatchIndex(m.matchIndex())
              .setRejectedPrevIndex(m.rejectedPrevIndex())
              .setHintIndex(m.hintIndex())
              .setHintTerm(m.hintTerm());
      case Message.Heartbeat m ->
          wire.getHeartbeatBuilder()
              .setRound(m.round())
              .setCommitIndex(m.commitIndex())
              .setToIncarnation(m.toIncarnation())
              .setQuiesce(m.quiesce());
      case Message.HeartbeatReply m -> wire.getHeartbeatReplyBuilder().setRound(m.round());
      case Message.TimeoutNow m -> wire.getTimeoutNowBuilder().setLastIndex(m.lastIndex());
      case Message.LogDiffers m -> wire.getLogDiffersBuilder().setIndex(m.index());
    }
    return wire.build();
  }

  private static void encodeAppend(Message.AppendEntries m, RaftMessage.Builder wire) {
    dev.flotilla.proto.raft.v1.AppendEntries.Builder append =
        dev.flotilla.proto.raft.v1.AppendEntries.newBuilder()
            .setPrevIndex(m.prevIndex())
            .setPrevTerm(m.prevTerm())
            .setPrevChain(m.prevChecksum())
            .setCommitIndex(m.commitIndex());
    for (Entry entry : m.entries()) {
      append.addEntries(encode(entry));
    }
    wire.setAppendEntries(append);
  }

  public static dev.flotilla.proto.raft.v1.Entry encode(Entry entry) {
    return dev.flotilla.proto.raft.v1.Entry.newBuilder()
        .setIndex(entry.index())
        .setTerm(entry.term())
        .setKind(encode(entry.kind()))
        .setStampMillis(entry.stampMillis())
        // Safe: an entry's payload is never changed.
        .setPayload(UnsafeByteOperations.unsafeWrap(entry.payload()))
        .build();
  }

  /** Decodes an entry, or returns empty if its kind is unknown or its index or term is invalid. */
  public static Optional<Entry> decode(dev.flotilla.proto.raft.v1.Entry wire) {
    EntryKind kind = decode(wire.getKind());
    return kind == null || wire.getIndex() < 1 || wire.getTerm() < 1
        ? Optional.empty()
        : Optional.of(
            new Entry(
                wire.getIndex(),
                wire.getTerm(),
                kind,
                wire.getStampMillis(),
                wire.getPayload().toByteArray()));
  }

  private static dev.flotilla.proto.raft.v1.EntryKind encode(EntryKind kind) {
    return switch (kind) {
      case COMMAND -> dev.flotilla.proto.raft.v1.EntryKind.ENTRY_KIND_COMMAND;
      case NOOP -> dev.flotilla.proto.raft.v1.EntryKind.ENTRY_KIND_NOOP;
      case MEMBERSHIP -> dev.flotilla.proto.raft.v1.EntryKind.ENTRY_KIND_MEMBERSHIP;
    };
  }

  /**
   * Decodes like {@link #decode(RaftMessage)}, but also returns empty if the message's sender or
   * receiver differs from that of its stream. Otherwise a node could vote in another node's name.
   */
  public static Optional<Message> decode(int from, int to, RaftMessage message) {
    return message.getFrom() == from && message.getTo() == to ? decode(message) : Optional.empty();
  }

  /** Decodes a message, or returns empty if it is unknown or malformed, and so counts as lost. */
  public static Optional<Message> decode(RaftMessage message) {
    int from = message.getFrom();
    int to = message.getTo();
    long term = message.getTerm();
    // Unsigned on the wire, but no valid value reaches the sign bit.
    if (message.getGroup() < 1 || from < 1 || to < 1 || from == to || term < 0) {
      return Optional.empty();
    }
    return Optional.ofNullable(
        switch (message.getBodyCase()) {
          case PRE_VOTE_REQUEST -> decodePreVote(from, to, term, message);
          case PRE_VOTE_REPLY -> decodePreVoteReply(from, to, term, message);
          case VOTE_REQUEST -> decodeVote(from, to, term, message);
          case VOTE_REPLY ->
              new Message.VoteReply(from, to, term, message.getVoteReply().getGranted());
          case APPEND_ENTRIES -> decodeAppend(from, to, term, message);
          case APPEND_ENTRIES_REPLY -> decodeAppendEntriesReply(from, to, term, message);
          case HEARTBEAT -> decodeHeartbeat(from, to, term, message);
          case HEARTBEAT_REPLY -> decodeHeartbeatReply(from, to, term, message);
          case TIMEOUT_NOW -> decodeTimeoutNow(from, to, term, message);
          case LOG_DIFFERS -> decodeLogDiffers(from, to, term, message);
          case BODY_NOT_SET -> null;
        });
  }

  private static @Nullable Message decodePreVote(int from, int to, long term, RaftMessage m) {
    dev.flotilla.proto.raft.v1.PreVoteRequest body = m.getPreVoteRequest();
    return anyNegative(body.getLastLogIndex(), body.getLastLogTerm())
            || body.getLastLogTerm() > term
        ? null
        : new Message.PreVoteRequest(from, to, term, body.getLastLogIndex(), body.getLastLogTerm());
  }

  private static @Nullable Message decodePreVoteReply(int from, int to, long term, RaftMessage m) {
    dev.flotilla.proto.raft.v1.PreVoteReply body = m.getPreVoteReply();
    return body.getRemovedAt() < 0
        ? null
        : new Message.PreVoteReply(from, to, term, body.getGranted(), body.getRemovedAt());
  }

  private static @Nullable Message decodeVote(int from, int to, long term, RaftMessage m) {
    dev.flotilla.proto.raft.v1.VoteRequest body = m.getVoteRequest();
    return anyNegative(body.getLastLogIndex(), body.getLastLogTerm())
            || body.getLastLogTerm() > term
        ? null
        : new Message.VoteRequest(
            from,
            to,
            term,
            body.getLastLogIndex(),
            body.getLastLogTerm(),
            body.getLeadershipTransfer());
  }

  private static @Nullable Message decodeAppend(int from, int to, long term, RaftMessage m) {
    dev.flotilla.proto.raft.v1.AppendEntries body = m.getAppendEntries();
    long index = body.getPrevIndex();
    long lastTerm = body.getPrevTerm();
    if (anyNegative(index, lastTerm) || body.getCommitIndex() < 0 || lastTerm > term) {
      return null;
    }
    List<Entry> entries = new ArrayList<>(body.getEntriesCount());
    for (dev.flotilla.proto.raft.v1.Entry wire : body.getEntriesList()) {
      EntryKind kind = decode(wire.getKind());
      index++;
      // Indexes must be consecutive, and terms never decrease along a log.
      if (kind == null
          || index < 0 // overflow
          || wire.getIndex() != index
          || wire.getTerm() < Math.max(1, lastTerm)
          || wire.getTerm() > term) {
        return null;
      }
      lastTerm = wire.getTerm();
      byte[] payload = wire.getPayload().toByteArray();
      if (kind == EntryKind.MEMBERSHIP && !MembershipCodec.isValid(payload)) {
        return null;
      }
      entries.add(new Entry(index, lastTerm, kind, wire.getStampMillis(), payload));
    }
    return new Message.AppendEntries(
        from,
        to,
        term,
        body.getPrevIndex(),
        body.getPrevTerm(),
        body.getPrevChain(),
        body.getCommitIndex(),
        List.copyOf(entries));
  }

  private static @Nullable Message decodeAppendEntriesReply(
      int from, int to, long term, RaftMessage m) {
    dev.flotilla.proto.raft.v1.AppendEntriesReply body = m.getAppendEntriesReply();
    if (anyNegative(body.getMatchIndex(), body.getRejectedPrevIndex())
        || anyNegative(body.getHintIndex(), body.getHintTerm())) {
      return null;
    }
    return new Message.AppendEntriesReply(
        from,
        to,
        term,
        body.getSuccess(),
        body.getMatchIndex(),
        body.getRejectedPrevIndex(),
        body.getHintIndex(),
        body.getHintTerm());
  }

  private static @Nullable Message decodeHeartbeat(int from, int to, long term, RaftMessage m) {
    dev.flotilla.proto.raft.v1.Heartbeat body = m.getHeartbeat();
    return anyNegative(body.getRound(), body.getCommitIndex())
        ? null
        : new Message.Heartbeat(
            from,
            to,
            term,
            body.getRound(),
            body.getCommitIndex(),
            body.getToIncarnation(),
            body.getQuiesce());
  }

  private static @Nullable Message decodeHeartbeatReply(
      int from, int to, long term, RaftMessage m) {
    long round = m.getHeartbeatReply().getRound();
    return round < 0 ? null : new Message.HeartbeatReply(from, to, term, round);
  }

  private static @Nullable Message decodeTimeoutNow(int from, int to, long term, RaftMessage m) {
    long lastIndex = m.getTimeoutNow().getLastIndex();
    return lastIndex < 0 ? null : new Message.TimeoutNow(from, to, term, lastIndex);
  }

  private static @Nullable Message decodeLogDiffers(int from, int to, long term, RaftMessage m) {
    long index = m.getLogDiffers().getIndex();
    return index < 1 ? null : new Message.LogDiffers(from, to, term, index);
  }

  private static boolean anyNegative(long one, long other) {
    return (one | other) < 0;
  }

  private static @Nullable EntryKind decode(dev.flotilla.proto.raft.v1.EntryKind kind) {
    return switch (kind) {
      case ENTRY_KIND_COMMAND -> EntryKind.COMMAND;
      case ENTRY_KIND_NOOP -> EntryKind.NOOP;
      case ENTRY_KIND_MEMBERSHIP -> EntryKind.MEMBERSHIP;
      case ENTRY_KIND_UNSPECIFIED, UNRECOGNIZED -> null;
    };
  }
}
