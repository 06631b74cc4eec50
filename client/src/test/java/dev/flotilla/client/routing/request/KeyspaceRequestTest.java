package dev.flotilla.client.routing.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.GrantLease;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class KeyspaceRequestTest {

  private static Command grant(long id, int level, long client, long seq) throws IOException {
    Command command = Command.newBuilder().setGrantLease(GrantLease.newBuilder().setId(id)).build();
    return Command.parseFrom(
        new KeyspaceRequest(new MvccRequest.Execute(1, command), level)
            .encode(new CallerIdentity(1, client, seq, 0)));
  }

  private static long id(long client, long seq) throws IOException {
    return grant(0, 2, client, seq).getGrantLease().getId();
  }

  @Test
  void aLeaseIdDependsOnTheClientAndItsCommandOnly() throws IOException {
    assertThat(List.of(id(1, 1), id(1, 2), id(2, 1)))
        .doesNotHaveDuplicates()
        .allMatch(id -> id > 0);
    assertThat(id(1, 1)).as("another attempt").isEqualTo(id(1, 1));
    assertThat(grant(-7, 2, 1, 1).getGrantLease().getId()).isEqualTo(-7);
  }
}
