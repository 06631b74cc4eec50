package dev.flotilla.client.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.slot.Slots;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the stored form of jobs, which later releases must still read. */
final class JobRecordTest {
  private static final QueueKeys KEYS = new QueueKeys("mail.v2");
  private static final String ID = "07" + "ab".repeat(12);

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Test
  void theFormatIsFixed() {
    assertThat(new JobRecord("a b", bytes("x\ny")).failed("no\nway").encode().toStringUtf8())
        .isEqualTo("v1 attempts=1 rescues=0 unique=a+b error=no way\nx\ny");
    assertThat(KEYS.waiting(JobState.DELAYED, ID, 5))
        .isEqualTo("jobs/mail.v2/delayed/{mail.v2.7}/000000000000005-" + ID);
    assertThat(KEYS.parse(bytes("jobs/mail.v2/running/{mail.v2.7}/c0ffee/" + ID)).orElseThrow())
        .extracting(JobKey::state, JobKey::partition, JobKey::worker, JobKey::id)
        .containsExactly(JobState.RUNNING, 7, "c0ffee", ID);
  }

  @Test
  void anyRecordIsReadBackAndFitsIntoAScan() {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 200; i++) {
      byte[] payload = new byte[JobRecord.MAX_PAYLOAD_BYTES];
      random.nextBytes(payload);
      int highest = i % 2 == 0 ? 0x80 : 0x2030;
      JobRecord record =
          new JobRecord(
                  text(random, JobRecord.MAX_UNIQUE_BYTES / 3, highest),
                  ByteString.copyFrom(payload))
              .failed(text(random, 1_000, highest));

      assertThat(JobRecord.decode(record.encode())).contains(record);
      assertThat(record.encode().size()).isLessThanOrEqualTo(KvRequest.Scan.MAX_VALUE_BYTES);
    }
  }

  private static String text(SplittableRandom random, int length, int bound) {
    return new String(random.ints(length, 0, bound).toArray(), 0, length);
  }

  @Test
  void otherValuesAndKeysAreNoJobs() {
    assertThat(
            Stream.of(
                "",
                "\n",
                "v1 attempts=0 rescues=0 unique= error=",
                "v2 attempts=0 rescues=0 unique= error=\n",
                "v1 attempts=99999999999 rescues=0 unique= error=\n",
                "v1 attempts=0 rescues=0 unique=%z error=\n",
                "v1 attempts=0 rescues=0 unique= error=\n" + "x".repeat(70_000)))
        .noneMatch(value -> JobRecord.decode(bytes(value)).isPresent());
    assertThat(KEYS.parse(bytes("jobs/mail.v2/ready/{mail.v2.64}/x"))).isEmpty();
    assertThat(KEYS.parse(bytes("jobs/mail.v2/dead/{mail.v2.8}/" + ID)).map(JobKey::id))
        .contains("");
    for (String name : List.of("", "a/b", "{a}")) {
      assertThatIllegalArgumentException().isThrownBy(() -> new QueueKeys(name));
    }
  }

  @Test
  void aNewJobJoinsTheGroupOfItsNeighbour() {
    SlotTable table =
        SlotTable.ofOwners(
            IntStream.range(0, Slots.COUNT).mapToObj(slot -> 1 + slot % 3).toList(), 1);
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 100; i++) {
      ByteString order = bytes("order/" + i);
      ByteString job = bytes(KEYS.dead(KEYS.newId(order, table, random)));

      assertThat(table.groupOf(Slots.of(job))).isEqualTo(table.groupOf(Slots.of(order)));
    }
  }
}
