package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.figure;
import static dev.flotilla.bench.report.MarkdownText.format;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Writes the measured part of {@code docs/internals/benchmarks.md}. */
record TargetsPage(StoredRun run, List<LargeResult> large) {
  private static final String NO_RESULTS =
      "No results are stored. `bench/run` measures them and writes them here.";

  /** A section with one table. */
  private record Question(String heading, String method, List<Experiment> experiments) {}

  private static final List<Question> QUESTIONS =
      List.of(
          new Question(
              "Data beyond the caches",
              "Two clusters of one group each hold values of 256 bytes. wrk sends form posts for random keys.",
              List.of(Experiment.SIZE_WRITES, Experiment.SIZE_READS)),
          new Question(
              "Loading by batches",
              "Each turn adds 200,000 ascending keys with values of 256 bytes to the group that holds 3 million, with two batches of 1,000 in flight. The time of `flotilla import` includes the start of its JVM. The single writes go to 100,000 cached keys of the smaller cluster.",
              List.of(Experiment.LOADING)),
          new Question(
              "Many groups",
              "Three nodes host one group or 128, and take writes over the native stream. More groups make smaller batches. The cluster with 128 groups is paused during the turns of the other.",
              List.of(Experiment.GROUP_WRITES)),
          new Question(
              "The native stream",
              "Commit `1f050935` is an early version with far fewer features. Each version gets its load from its own `flotilla bench run`, over one shared connection. That client is started for each turn, and has four seconds to warm up.",
              List.of(Experiment.STREAM_WRITES, Experiment.STREAM_READS)),
          new Question(
              "HTTP",
              "wrk sends form posts to Flotilla's balancer, and JSON to the gateway of etcd's leader.",
              List.of(Experiment.HTTP_WRITES, Experiment.HTTP_READS)),
          new Question(
              "Tail latency",
              "Both get the same HTTP writes in an open loop, at half of etcd's rate in the table above. Latency counts from when a request was due.",
              List.of(Experiment.OPEN_LOOP)),
          new Question(
              "etcd's gRPC",
              "h2load calls Flotilla's port for etcd's clients, and etcd's leader. Each client has its own connection. h2load repeats one request, so all calls name the same key.",
              List.of(Experiment.GRPC_PUTS, Experiment.GRPC_RANGES)),
          new Question(
              "Kubernetes",
              "h2load creates 2,000 ConfigMaps through a kube-apiserver on each store. The processor time includes that of kube-apiserver.",
              List.of(Experiment.KUBERNETES)),
          new Question(
              "Clients in Java",
              "Flotilla's client uses the native stream, etcd's uses gRPC, and RheaKV has its own. Over a shared connection, those of Flotilla and RheaKV send concurrent requests in batches.",
              List.of(
                  Experiment.SHARED_WRITES,
                  Experiment.SHARED_READS,
                  Experiment.SEPARATE_WRITES,
                  Experiment.SEPARATE_READS,
                  Experiment.SINGLE_WRITE)),
          new Question(
              "After a start",
              "Each turn starts a new cluster, and wrk writes as soon as it is ready. A JVM needs a minute or two of load to reach its full speed, because its compilers share the cores with the requests.",
              List.of(Experiment.FIRST_SECONDS)));

  String page() {
    MarkdownText text = new MarkdownText();
    conditions(text);
    text.paragraph("## Targets");
    SpeedTarget.table(text, SpeedTarget.ALL, run);
    for (Question question : QUESTIONS) {
      text.paragraph("## %s", question.heading());
      text.paragraph("%s", question.method());
      table(text, question.experiments());
    }
    text.paragraph("## Failover");
    text.paragraph("%s", failover(run).orElse("Not measured."));
    largeRuns(text);
    return text.toString();
  }

  private void conditions(MarkdownText text) {
    if (run.samples().isEmpty()) {
      text.paragraph(NO_RESULTS);
      return;
    }
    StoredRun.Conditions conditions = run.conditions();
    text.paragraph(
        "All figures were measured with commit `%s` on %s. Servers and load generators share one machine: %s. Flotilla runs as three nodes and a balancer, each a process with `memory` at %s, on %s. The other programs are %s.",
        conditions.commit(),
        conditions.date(),
        conditions.machine(),
        conditions.memory(),
        conditions.java(),
        new TreeMap<>(conditions.versions())
            .entrySet().stream()
                .map(each -> each.getKey() + " " + each.getValue())
                .collect(Collectors.joining(", ")));
    text.paragraph(
        "Unless a section says otherwise, 64 requests are in flight for 100,000 keys with values of 128 bytes. Every write is fsynced on a majority, and every read is linearizable. The systems take turns; the column *others* has the share of one core that those which waited used meanwhile, and a turn in which they used more than half is left out. A figure is the median of the rounds, with the lowest and the highest in brackets. Processor time and written bytes are those of all servers, for one operation.");
  }

  private void table(MarkdownText text, List<Experiment> experiments) {
    if (run.samples().stream().noneMatch(sample -> experiments.contains(sample.experiment()))) {
      text.paragraph("Not measured.");
      return;
    }
    text.table(2, TurnsPage.cells(List.of("load", "on"), TurnsPage.HEADS));
    for (Experiment experiment : experiments) {
      for (Subject subject : Subject.values()) {
        List<Sample> turns = run.samples(experiment, subject).toList();
        if (!turns.isEmpty()) {
          text.row(
              TurnsPage.cells(
                  List.of(experiment.title(), subject.title()), TurnsPage.figures(turns)));
        }
      }
    }
  }

  static Optional<String> failover(StoredRun run) {
    return run.spread(Experiment.FAILOVER, Subject.FLOTILLA, Sample::seconds)
        .map(seconds ->
            format(
                "After `kill -9` of a leader, its group writes again within %s s (median of %d kills; %s to %s s).",
                figure(seconds.median()),
                run.samples(Experiment.FAILOVER, Subject.FLOTILLA).count(),
                figure(seconds.lowest()),
                figure(seconds.highest())));
  }

  /** These runs may be of other commits, so their figures have a page of their own. */
  private void largeRuns(MarkdownText text) {
    text.paragraph("## A large group");
    text.paragraph(
        "`bench/large/run` loads one group, restarts it, reads it back and copies it to a new member. Every process must stay below `memory`, and ten times the keys may take ten times the processor time at most. [Its page](benchmarks/large.md) has the figures.");
    if (!large.isEmpty()) {
      text.table(2, "run", "the limits");
      large.forEach(result -> text.row(LargePage.title(result.setup()), LargePage.verdict(result)));
    }
  }
}
