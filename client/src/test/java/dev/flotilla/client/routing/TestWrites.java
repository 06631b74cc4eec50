package dev.flotilla.client.routing;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;

final class TestWrites {
  private TestWrites() {}

  static KvRequest put(byte[] key, byte[] value) {
    Put.Builder put = Put.newBuilder().setKey(UnsafeByteOperations.unsafeWrap(key));
    return new KvRequest.Write(
        Command.newBuilder().setPut(put.setValue(UnsafeByteOperations.unsafeWrap(value))));
  }

  static KvRequest getAndDelete(byte[] key) {
    Delete.Builder delete = Delete.newBuilder().setKey(UnsafeByteOperations.unsafeWrap(key));
    return new KvRequest.Write(Command.newBuilder().setDelete(delete.setReturnValue(true)));
  }
}
