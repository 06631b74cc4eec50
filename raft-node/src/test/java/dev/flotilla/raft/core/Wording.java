package dev.flotilla.raft.core;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Formats messages, effects and entries as text for {@link Transcript}. A log position is written
 * as index/term.
 */
final class Wording {
  private Wording() {}

  static String of(Entry entry) {
    String content =
        switch (entry.kind()) {
          case COMMAND -> new String(entry.payload(), StandardCharsets.UTF_8);
          case NOOP -> "no-op";
          case MEMBERSHIP -> of(MembershipCodec.decode(entry.payload()));
        };
    return entry.index() + "/" + entry.term() + " " + content;
  }

  private static String of(List<Entry> entries) {
    return entries.stream().map(Wording::of).collect(Collectors.joining(", "));
  }

  private static String positions(List<Entry> entries) {
    return entries.stream()
        .map(entry -> entry.index() + "/" + entry.term())
        .collect(Collectors.joining(" "));
  }

  static String of(Membership membership) {
    String text = "voters " + names(membership.voters());
    if (membership.isJoint()) {
      text += " and " + names(membership.outgoingVoters());
    }
    return membership.learners().isEmpty()
        ? text
        : text + ", learners " + names(membership.learners());
  }

  private static String names(Collection<Integer> nodes) {
    return nodes.stream().map(node -> "n" + node).collect(Collectors.joining(" ", "{", "}"));
  }

  static String of(Message message) {
    return switch (message) {
      case Message.PreVoteRequest m ->
          "pre-vote? term %d, log ends at %d/%d"
              .formatted(m.term(), m.lastLogIndex(), m.lastLogTerm());
      case Message.PreVoteReply m ->
          "pre-vote %s, term %d".formatted(m.granted() ? "granted" : "refused", m.term())
              + (m.removedAt() == 0 ? "" : ", you were removed at " + m.removedAt());
      case Message.VoteRequest m ->
          "vote? term %d, log ends at %d/%d".formatted(m.term(), m.lastLogIndex(), m.lastLogTerm())
              + (m.leadershipTransfer() ? ", on behalf of the leader" : "");
      case Message.VoteReply m ->
          "vote %s, term %d".formatted(m.granted() ? "granted" : "refused", m.term());
      case Message.AppendEntries m ->
          "append after %d/%d: [%s], term %d, committed %d"
              .formatted(
                  m.prevIndex(), m.prevTerm(), positions(m.entries()), m.term(), m.commitIndex());
      case Message.AppendEntriesReply m ->
          m.success()
              ? "appended up to %d, term %d".formatted(m.matchIndex(), m.term())
              : "not appended: other entry at %d, has %d/%d; term %d"
                  .formatted(m.rejectedPrevIndex(), m.hintIndex(), m.hintTerm(), m.term());
      case Message.Heartbeat m ->
          "heartbeat %d, term %d, committed %d".formatted(m.round(), m.term(), m.commitIndex());
      case Message.HeartbeatReply m ->
          m.round() == 0
              ? "no longer your term: it is term " + m.term()
              : "heartbeat %d received, term %d".formatted(m.round(), m.term());
      case Message.TimeoutNow m ->
          "campaign now, if your log reaches %d; term %d".formatted(m.lastIndex(), m.term());
      case Message.LogDiffers m ->
          "your log differs from mine at %d, term %d".formatted(m.index(), m.term());
    };
  }

  /** Describes an effect, or returns "" for effects that the transcript shows elsewhere. */
  static String of(Effect effect) {
    return switch (effect) {
      case Effect.Append e -> "writes " + of(e.entries());
      case Effect.PersistHardState e ->
          "saves term "
              + e.hardState().term()
              + (e.hardState().vote() == 0 ? "" : ", vote for n" + e.hardState().vote());
      case Effect.RoleChanged e ->
          "is %s in term %d%s"
              .formatted(
                  e.role().name().toLowerCase(Locale.ROOT).replace('_', '-'),
                  e.term(),
                  e.leader() == 0 ? "" : ", leader n" + e.leader());
      case Effect.ProposalAccepted e -> "accepts the proposal as entry " + e.index();
      case Effect.ProposalRefused e -> "refuses the proposal: " + e.reason();
      case Effect.ReadReady e -> "may answer the read once it has applied " + e.index();
      case Effect.ReadRefused e -> "refuses the read: " + e.reason();
      case Effect.SnapshotNeeded e -> "must send n" + e.peer() + " a snapshot";
      case Effect.InstallSnapshot e -> "installs the snapshot up to " + e.base().index();
      case Effect.Compacted e -> "deletes its log up to " + e.base().index();
      case Effect.TransferEnded e -> "ends the transfer: " + e.reason();
      case Effect.MembershipChanged e -> "uses " + of(e.membership());
      case Effect.UnknownPeerSeen e -> "ignores n" + e.node() + ": not the registered replica";
      case Effect.LogDiffers e -> "n" + e.node() + " has another log at " + e.index();
      case Effect.LogDiffersFromQuorum e -> "a quorum has another log at " + e.index();
      case Effect.RemovalLearned e -> "learns that it was removed at " + e.index();
      case Effect.Send e -> "";
      case Effect.ApplyUpTo e -> "";
    };
  }
}
