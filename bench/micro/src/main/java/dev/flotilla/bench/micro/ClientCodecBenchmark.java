package dev.flotilla.bench.micro;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.ReplyBatch;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.raft.request.CommandFrame;
import java.io.IOException;
import java.util.List;
import org.openjdk.jmh.annotations.Benchmark;

/** Measures encoding and decoding of client requests, commands, entry payloads and replies. */
public class ClientCodecBenchmark extends MicroBenchmark {
  private static final int RESULT_BYTES = 8;

  private final ByteString key = ByteString.copyFrom(SetCommands.key(4711));
  private final ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES]);
  private final ByteString result = ByteString.copyFrom(new byte[RESULT_BYTES]);
  private final List<ByteString> commands = SetCommands.sample();
  private final byte[] command;
  private final byte[] requests;
  private final byte[] frame;
  private final byte[] replies = new byte[BATCH * VALUE_BYTES];
  private long seq = 1L << 28;

  public ClientCodecBenchmark() {
    RequestBatch.Builder batch = RequestBatch.newBuilder();
    long id = 0;
    for (ByteString each : commands) {
      batch.addRequests(
          Request.newBuilder()
              .setId(++id)
              .setGroup(Replicas.GROUP)
              .setCommand(each)
              .setTimeoutMillis(5_000));
    }
    command = commands.getFirst().toByteArray();
    requests = batch.build().toByteArray();
    frame = CommandFrame.encode(commands);
  }

  /** Encodes one command, as the client does. */
  @Benchmark
  public ByteString commandEncode() {
    return SetCommands.command(key, value, ++seq).toByteString();
  }

  /** Decodes one command without copying key and value, as the state machine does. */
  @Benchmark
  public Command commandDecode() throws IOException {
    CodedInputStream input = UnsafeByteOperations.unsafeWrap(command).newCodedInput();
    input.enableAliasing(true);
    return Command.parseFrom(input);
  }

  /** Decodes 64 requests as gRPC does: from an array, copying the commands. */
  @Benchmark
  public RequestBatch requestsDecode() throws IOException {
    return RequestBatch.parseFrom(requests);
  }

  /** Encodes 64 commands into one entry payload. */
  @Benchmark
  public byte[] frameEncode() {
    return CommandFrame.encode(commands);
  }

  @Benchmark
  public List<byte[]> frameDecode() {
    return CommandFrame.decode(frame);
  }

  /** Builds 64 replies and encodes them into a preallocated array. */
  @Benchmark
  public int repliesEncode() throws IOException {
    ReplyBatch.Builder batch = ReplyBatch.newBuilder();
    for (int i = 0; i < BATCH; i++) {
      batch.addReplies(
          Reply.newBuilder()
              .setId(++seq)
              .setOutcome(Outcome.OUTCOME_APPLIED)
              .setResult(result)
              .setTerm(Replicas.TERM)
              .setIndex(seq));
    }
    CodedOutputStream out = CodedOutputStream.newInstance(replies);
    batch.build().writeTo(out);
    return out.getTotalBytesWritten();
  }
}
