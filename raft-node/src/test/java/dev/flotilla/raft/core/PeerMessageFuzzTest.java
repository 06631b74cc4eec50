package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.RaftMessageBuilder.from;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.wire.MessageCodec;
import dev.flotilla.testing.Fuzzer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Sends fuzzed messages from a member and a non-member to a leader and a follower. A contradictory
 * message from a member may stop a replica, but a message from a non-member must not.
 */
@Isolated("the fuzzer reads System.out")
final class PeerMessageFuzzTest {
  private static final int OUTSIDER = 99;

  private static final List<Message> MESSAGES =
      List.of(
          new Message.PreVoteRequest(2, 1, 2, 9, 1),
          new Message.PreVoteReply(2, 1, 2, false, 9),
          new Message.VoteRequest(2, 1, 2, 9, 1, true),
          new Message.VoteReply(2, 1, 1, true),
          new Message.AppendEntries(
              2,
              1,
              2,
              1,
              1,
              0,
              2,
              List.of(
                  TestReplica.entry(2, 2),
                  new Entry(3, 2, EntryKind.NOOP, 1, new byte[0]),
                  new Entry(
                      4,
                      2,
                      EntryKind.MEMBERSHIP,
                      2,
                      MembershipCodec.encode(TestReplica.voters(1, 2, 4))))),
          new Message.AppendEntriesReply(2, 1, 1, true, 1, 0, 0, 0),
          new Message.AppendEntriesReply(2, 1, 1, false, 0, 1, 1, 1),
          new Message.Heartbeat(2, 1, 2, 7, 1),
          new Message.HeartbeatReply(2, 1, 1, 1),
          new Message.LogDiffers(2, 1, 1, 1),
          new Message.TimeoutNow(2, 1, 1, 1));

  @Test
  void fuzzedMessageBytesCauseNoUnexpectedException() {
    Fuzzer bytes =
        Fuzzer.of("peer messages")
            .allow(InvalidProtocolBufferException.class)
            .allow(IllegalStateException.class);
    MESSAGES.forEach(message -> bytes.example(MessageCodec.encode(1, message, 0, 0).toByteArray()));
    bytes.run(input -> deliver(RaftMessage.parseFrom(input)));
  }

  @Test
  void fuzzedTextFormatMessagesCauseNoUnexpectedException() {
    Fuzzer texts =
        Fuzzer.of("peer messages as text")
            .allow(TextFormat.ParseException.class)
            .allow(IllegalStateException.class);
    MESSAGES.forEach(message -> texts.examples(MessageCodec.encode(1, message, 0, 0).toString()));
    texts.run(input -> {
      RaftMessage.Builder message = RaftMessage.newBuilder();
      TextFormat.merge(new String(input, StandardCharsets.UTF_8), message);
      deliver(message.build());
    });
  }

  @Test
  void memberships() {
    Fuzzer.of("memberships")
        .allow(IllegalArgumentException.class)
        .example(MembershipCodec.encode(TestReplica.voters(1, 2, 300)))
        .example(
            MembershipCodec.encode(
                TestReplica.voters(1, 2).with(new Member(2, 77, "host:1", true, 1))))
        .run(input -> {
          Membership membership = MembershipCodec.decode(input);
          assertThat(MembershipCodec.decode(MembershipCodec.encode(membership)))
              .isEqualTo(membership);
        });
  }

  private static void deliver(RaftMessage wire) {
    Optional<Message> fromOutside =
        MessageCodec.decode(wire.toBuilder().setFrom(OUTSIDER).setTo(1).build());
    if (fromOutside.isPresent()) {
      TestReplica leader = TestReplica.settledLeaderOfThree();
      try {
        leader.receive(fromOutside.get());
      } catch (RuntimeException e) {
        throw new AssertionError("an outsider stops a replica", e);
      }
      assertThat(leader.role()).isEqualTo(Role.LEADER);
    }
    Optional<Message> message = MessageCodec.decode(wire.toBuilder().setFrom(2).setTo(1).build());
    if (message.isPresent()) {
      receive(TestReplica.settledLeaderOfThree(), message.get());
      TestReplica follower = TestReplica.ofThree(1);
      follower.append(from(3).term(1).commit(1).entriesOfTerms(1));
      receive(follower, message.get());
    }
  }

  private static void receive(TestReplica replica, Message message) {
    replica.receive(message, 0);
    replica.sync();
    replica.tickAtDeadline();
    replica.sync();
  }
}
