package dev.flotilla.bench.report;

import static dev.flotilla.bench.report.MarkdownText.figure;
import static dev.flotilla.bench.report.MarkdownText.format;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Writes the measured part of {@code docs/internals/benchmarks.md}. */
record TargetsPage(StoredRun run) {
  private static final String NO_RESULTS =
      "No results are stored. `bench/run` measures them and writes them here.";

  /** A section with one table. */
  private record Question(String heading, String method, List<Experiment> experiments) {}

  private static final List<Question> QUESTIONS =
      List.of(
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
              "Data beyond the caches",
              "Two clusters of one group each hold values of 256 bytes. wrk sends form posts for random keys.",
              List.of(Experiment.SIZE_WRITES, Experiment.SIZE_READS)),
          new Question(
              "Loading by batches",
              "Each turn adds 200,000 ascending keys with values of 256 bytes to the group that holds 3 million, with two batches of 1,000 in flight. The time of `flotilla import` includes the start of its JVM. The single writes go to 100,000 cached keys of the smaller cluster.",
              List.of(Experiment.LOADING)),
          new Question(
              "Many groups",
              "Three nodes host one group or 128, and take writes over the native stream. More groups make smaller batches.",
              List.of(Experiment.GROUP_WRITES)),
          new Question(
              "After a start",
              "Each turn starts a new cluster, and wrk writes as soon as it is ready. A JVM needs a minute or two of load to reach its full speed, because its compilers share the cores with the requests.",
              List.of(Experiment.FIRST_SECONDS)));

  String page() {
    MarkdownText text = new MarkdownText();
    conditions(text);
    bias(text);
    ratios(text);
    for (Question question : QUESTIONS) {
      text.paragraph("## %s", question.heading());
      text.paragraph("%s", question.method());
      table(text, question.experiments());
    }
    text.paragraph("## Failover");
    text.paragraph("%s", failover(run).orElse("Not measured."));
    return text.toString();
  }

  /** For whoever has run the benchmark. The manual has no targets, and no earlier version. */
  String verdicts() {
    MarkdownText text = new MarkdownText();
    text.paragraph("## Targets");
    SpeedTarget.table(text, SpeedTarget.ALL, run);
    return text.toString();
  }

  private void ratios(MarkdownText text) {
    text.paragraph("## At a glance");
    text.table(1, "what", "ratio");
    for (SpeedTarget target : SpeedTarget.ALL) {
      if (target.against() != Subject.BASELINE) {
        text.row(target.title(), target.result(run).map(Spread::text).orElse("–"));
      }
    }
  }

  /** A stored run may be older than the runner's pauses. */
  private void bias(MarkdownText text) {
    run.spread(Experiment.HTTP_WRITES, Subject.ETCD, Sample::idleCores)
        .filter(cores -> cores.median() >= 0.01)
        .ifPresent(cores ->
            text.paragraph(
                "In this run the waiting systems were not paused. They slowed the turns of etcd and RheaKV more than those of Flotilla, so the figures favour Flotilla."));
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
        "Unless a section says otherwise, 64 requests are in flight for 100,000 keys with values of 128 bytes. Every write is fsynced on a majority, and every read is linearizable. The systems take turns, and *others* is the share of a core that the waiting ones used. A figure is the median of the rounds, with the lowest and the highest in brackets. Processor time and written bytes are those of all servers, for one operation.");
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
}
