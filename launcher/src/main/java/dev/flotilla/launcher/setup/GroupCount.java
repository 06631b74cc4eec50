package dev.flotilla.launcher.setup;

/** The rule of docs/operate/sizing.md for the number of slot-owning groups. */
final class GroupCount {
  /** The group for etcd's keys has the id 100. */
  static final int MAX = 99;

  private GroupCount() {}

  /** Returns the number without {@code --groups}: one for every three machines. */
  static int byDefault(int machines) {
    return machines / ClusterFileText.VOTERS_PER_GROUP;
  }

  /** Returns one group for every two cores, and as many for each machine to lead. */
  static int recommended(int machines, int coresPerMachine) {
    return machines * Math.clamp(coresPerMachine / 2, 1, Math.max(1, MAX / machines));
  }

  /** Returns the advice for a cluster whose machines have an unknown size. */
  static String advice(int machines, int groups) {
    return ("The cluster will have %s, and one thread applies a group's writes. Give it one group for every two cores:%n"
            + "%d if each machine has 2 cores, %d with 4, and %d with 8. Before setup finish, repeat this command with --groups N.")
        .formatted(
            groups == 1 ? "1 group" : groups + " groups",
            recommended(machines, 2),
            recommended(machines, 4),
            recommended(machines, 8));
  }
}
