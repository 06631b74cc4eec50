package dev.flotilla.client.routing.request;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;

public final class TestWrites {
  private TestWrites() {}

  public static KvRequest put(byte[] key, byte[] value) {
    Put.Builder put = Put.newBuilder().setKey(UnsafeByteOperations.unsafeWrap(key));
    return new KvRequest.Write(
        Command.newBuilder().setPut(put.setValue(UnsafeByteOperations.unsafeWrap(value))));
  }

  public static KvRequest getAndDelete(byte[] key) {
    Delete.Builder delete = Delete.newBuilder().setKey(UnsafeByteOperations.unsafeWrap(key));
    return new KvRequest.Write(Command.newBuilder().setDelete(delete.setReturnValue(true)));
  }
}
