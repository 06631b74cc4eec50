package dev.flotilla.control.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.BackupAction;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.NodeEvent;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EventFormatterTest {
  private static final EventFormatter SENTENCES = new EventFormatter(Map.of(1, "g1", 1002, "etcd"));

  private static ClusterEvent of(NodeEvent.Builder event) {
    return ClusterEvent.of("n1", event.build(), SENTENCES).orElseThrow();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /127.0.0.1:45296 | take a checkpoint of group 1002 | taken at index 5 | BACKUP_STEP | n1 took a checkpoint of etcd for a backup by 127.0.0.1
          /[::1]:45296 | take the lease for backups to /mnt/group 1 | done | CONFIGURATION | [::1] started to write to the backup target /mnt/group 1
          /10.0.0.1:1 | take the lease for backups to /b | it is taken | CONFIGURATION | 10.0.0.1 asked n1 to take the lease for backups to /b (it is taken)
          /10.0.0.1:1 | transfer group 1 to node 2 | group 1: done, led by node 2 | CONFIGURATION | 10.0.0.1 asked n1 to transfer g1 to n2 (g1: done, led by n2)
          ann | copy its replica of group 7 | done | CONFIGURATION | ann asked n1 to copy its replica of group 7
          planner | transfer group 1 to node 2 | group 1: done | CONFIGURATION | the planner asked n1 to transfer g1 to n2 (g1: done)
          planner | move the replica of g1 from n2 | given-up | CONFIGURATION | the planner has given up its step to move the replica of g1 from n2
          """)
  void anAdminRequestIsFormattedWithNamesAndWithoutPorts(
      String caller, String text, String result, ClusterEvent.Kind kind, String sentence) {
    ClusterEvent event =
        of(
            NodeEvent.newBuilder()
                .setKind(EventKind.EVENT_KIND_ADMIN)
                .setCaller(caller)
                .setText(text)
                .setResult(result));

    assertThat(event.text()).isEqualTo(sentence);
    assertThat(event.kind()).isEqualTo(kind);
  }

  @Test
  void theActionAndTheSubjectDecideWhateverTheText() {
    ClusterEvent event =
        of(
            NodeEvent.newBuilder()
                .setKind(EventKind.EVENT_KIND_ADMIN)
                .setCaller("ann")
                .setText("other words")
                .setBackupAction(BackupAction.BACKUP_ACTION_CHECKPOINT)
                .setSubject("group 1"));

    assertThat(event.text()).isEqualTo("n1 took a checkpoint of g1 for a backup by ann");
    assertThat(event.kind()).isEqualTo(ClusterEvent.Kind.BACKUP_STEP);
  }

  @Test
  void aStartEventIsFormattedWithoutItsSettings() {
    NodeEvent.Builder started = NodeEvent.newBuilder().setKind(EventKind.EVENT_KIND_STARTED);

    assertThat(of(started.setText("n1 runs 0.3.0 for g1 meta, heartbeat 50 ms")).text())
        .isEqualTo("n1 has started with version 0.3.0");
    assertThat(of(started.setText("other words")).text()).isEqualTo("other words");
  }
}
