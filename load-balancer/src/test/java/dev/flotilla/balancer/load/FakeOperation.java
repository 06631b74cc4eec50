package dev.flotilla.balancer.load;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.LatencyPhase;
import java.util.concurrent.TimeUnit;

/** A mutable operation record that defaults to a Redis GET of one key. */
public final class FakeOperation implements OperationRecord {
  public ByteString key;
  public String user;
  public String script;
  public String connection = address();
  public long endNanos;
  public long bytes = 20;
  public long nanos = 200_000;
  public LatencyPhase cause = LatencyPhase.READING;
  public OperationOutcome outcome = OperationOutcome.OK;

  public FakeOperation(String key) {
    this.key = ByteString.copyFromUtf8(key);
  }

  public FakeOperation taking(long millis, LatencyPhase part) {
    nanos = TimeUnit.MILLISECONDS.toNanos(millis);
    cause = part;
    return this;
  }

  @Override
  public CallerProtocol protocol() {
    return CallerProtocol.REDIS;
  }

  @Override
  public String command() {
    return script == null ? "get" : "evalsha";
  }

  @Override
  public boolean writes() {
    return false;
  }

  @Override
  public String user() {
    return user;
  }

  @Override
  public String script() {
    return script;
  }

  @Override
  public String address() {
    return "10.0.0.1";
  }

  @Override
  public String connection() {
    return connection;
  }

  @Override
  public int keyspace() {
    return SHARDED;
  }

  @Override
  public int keyCount() {
    return 1;
  }

  @Override
  public ByteString key(int index) {
    return key;
  }

  @Override
  public long receivedBytes() {
    return 0;
  }

  @Override
  public long sentBytes() {
    return bytes;
  }

  @Override
  public OperationOutcome outcome() {
    return outcome;
  }

  @Override
  public String error() {
    return "";
  }

  @Override
  public long endNanos() {
    return endNanos;
  }

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public TimeSpent timeSpent() {
    return TimeSpent.ofSinglePhase(cause, nanos);
  }
}
