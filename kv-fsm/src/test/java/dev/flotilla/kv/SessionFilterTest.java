package dev.flotilla.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SessionFilterTest {
  private final Random random = new Random(1);
  private final KvState state =
      new KvState(new InMemoryEngine(new SimulatedDisk(), "state"), 1_024);
  private final SessionFilter filter = new SessionFilter(state, SessionFilter.MAX_BITS);

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 64, 512, 513, 700})
  void noStoredSessionIsTakenForNew(int count) {
    assertThat(load(sessions(count))).noneMatch(filter::add);
  }

  @Test
  void mostNewSessionsAreRecognisedAndNoneTwice() {
    load(sessions(10));
    List<byte[]> added = sessions(64);

    assertThat(added.stream().filter(filter::add)).hasSizeGreaterThan(50);
    assertThat(added).noneMatch(filter::add);
  }

  @Test
  void aSnapshotBringsSessionsThatTheFilterHasNotSeen() {
    filter.reset();
    assertThat(sessions(1)).allMatch(filter::add);

    assertThat(load(sessions(20))).noneMatch(filter::add);
  }

  private List<byte[]> sessions(int count) {
    return Stream.generate(() -> KeyCodec.session(7, random.nextLong(), random.nextLong()))
        .limit(count)
        .toList();
  }

  private List<byte[]> load(List<byte[]> sessions) {
    sessions.forEach(key -> state.replace(key, null, new byte[] {1}));
    state.commit(new AppliedPosition(1, 1));
    filter.reset();
    return sessions;
  }
}
