package dev.flotilla.bench.micro;

import com.google.protobuf.CodedOutputStream;
import dev.flotilla.proto.raft.v1.MessageBatch;
import dev.flotilla.proto.raft.v1.RaftMessage;
import dev.flotilla.raft.core.Message;
import dev.flotilla.raft.request.CommandFrame;
import dev.flotilla.raft.wire.MessageCodec;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/** Measures encoding and decoding of an AppendEntries message with 64 commands. */
public class PeerCodecBenchmark extends MicroBenchmark {

  /**
   * Entries that hold the 64 commands: 1 as under load, or 64 as when a follower catches up on
   * unbatched writes.
   */
  @Param({"1", "64"})
  int entries;

  private final byte[] out = new byte[4 * BATCH * VALUE_BYTES];
  private Message.AppendEntries append;
  private byte[] appendBytes;

  @Setup
  public void prepare() throws IOException {
    byte[] payload = CommandFrame.encode(SetCommands.sample().subList(0, BATCH / entries));
    append =
        new Message.AppendEntries(
            1,
            2,
            Replicas.TERM,
            1_000_000,
            Replicas.TERM,
            999_999,
            Replicas.entriesAfter(1_000_000, entries, payload));
    appendBytes = Arrays.copyOf(out, appendEncode());
  }

  /** Encodes the core's message into a preallocated array. */
  @Benchmark
  public int appendEncode() throws IOException {
    MessageBatch batch =
        MessageBatch.newBuilder()
            .addMessages(MessageCodec.encode(Replicas.GROUP, append, Replicas.incarnation(1), 0))
            .build();
    CodedOutputStream to = CodedOutputStream.newInstance(out);
    batch.writeTo(to);
    return to.getTotalBytesWritten();
  }

  /** Parses the protobuf and converts it to the core's message. */
  @Benchmark
  public Optional<Message> appendDecode() throws IOException {
    RaftMessage message = MessageBatch.parseFrom(appendBytes).getMessages(0);
    return MessageCodec.decode(1, 2, message);
  }
}
