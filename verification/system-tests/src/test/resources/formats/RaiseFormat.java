import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.RaiseFormatRequest;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;

/** Takes the first step of release 0.7's {@code upgrade finalize} at the given nodes. */
public class RaiseFormat {
  public static void main(String[] addresses) {
    for (String address : addresses) {
      var channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
      AdminGrpc.newBlockingStub(channel)
          .raiseFormat(RaiseFormatRequest.newBuilder().setFormat(8).build());
      channel.shutdownNow();
    }
  }
}
