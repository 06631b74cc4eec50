package dev.flotilla.history;

import dev.flotilla.history.Anomaly.Kind;
import dev.flotilla.history.PrecedenceGraph.Edge;
import dev.flotilla.history.PrecedenceGraph.Reason;
import dev.flotilla.history.RecordedTransaction.Access;
import dev.flotilla.history.RecordedTransaction.Append;
import dev.flotilla.history.RecordedTransaction.Read;
import dev.flotilla.history.RecordedTransaction.TxnOutcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks that transactions which read lists and append unique elements are strictly serializable,
 * as in the list-append test of Jepsen's Elle.
 *
 * <p>A list reveals the order of its appends, so no search is needed: the history is legal if and
 * only if its reads agree on these orders, and the resulting dependencies form no cycle with the
 * real-time order. A junction is an auxiliary graph node that replaces a quadratic number of edges.
 * Checking a legal history takes linear time, plus one sort.
 */
public final class SerializabilityChecker {
  private static final int MAX_ANOMALIES_PER_KIND = 5;

  /**
   * The result of a check.
   *
   * @param effective the number of transactions that committed, or whose outcome is unknown but
   *     whose appends were read
   * @param anomalies the first few anomalies of each kind, including at most one cycle
   */
  public record Report(int effective, List<Anomaly> anomalies) {
    public boolean passed() {
      return anomalies.isEmpty();
    }

    @Override
    public String toString() {
      return passed()
          ? effective + " transactions are strictly serializable"
          : anomalies.stream().map(Anomaly::toString).collect(Collectors.joining("\n"));
    }
  }

  /** An appended element. Transactions are identified by their index in the history. */
  private static final class Element {
    final int writer;

    /**
     * The previous element that the same transaction appended to the key, or null if there is none.
     */
    final @Nullable String previous;

    /** Whether a read has revealed the element's position in the list. */
    boolean ordered;

    Element(int writer, @Nullable String previous) {
      this.writer = writer;
      this.previous = previous;
    }
  }

  /** A read that returned {@code length} elements appended by other transactions. */
  private record ObservedPrefix(int reader, int length) {}

  /**
   * The appends and reads of one key. The longest list that was read defines the order of the
   * appends.
   */
  private static final class KeyOrder {
    final Map<String, Element> elements = new LinkedHashMap<>();
    final List<ObservedPrefix> observedPrefixes = new ArrayList<>();
    List<String> longest = List.of();
    int longestReader;

    /** The key's reader that was invoked last, or -1 if there is none. */
    int lastReader = -1;
  }

  private final List<RecordedTransaction> history;
  private final Map<String, KeyOrder> keys = new LinkedHashMap<>();
  private final BitSet effective = new BitSet();
  private final Deque<Integer> uncheckedReaders = new ArrayDeque<>();
  private final EnumMap<Kind, List<Anomaly>> anomalies = new EnumMap<>(Kind.class);
  private final PrecedenceGraph graph;

  private SerializabilityChecker(List<RecordedTransaction> transactions) {
    history = new ArrayList<>(transactions);
    history.sort(Comparator.comparingLong(RecordedTransaction::callNanos));
    graph = new PrecedenceGraph(history.size());
  }

  /**
   * Checks a history.
   *
   * @throws IllegalArgumentException if an element is appended to a key twice, which makes the
   *     history ambiguous
   */
  public static Report check(List<RecordedTransaction> transactions) {
    return new SerializabilityChecker(transactions).check();
  }

  private Report check() {
    for (int i = 0; i < history.size(); i++) {
      collectAppends(i);
      if (history.get(i).outcome() == TxnOutcome.COMMITTED) {
        markEffective(i);
      }
    }
    while (!uncheckedReaders.isEmpty()) {
      collectReads(uncheckedReaders.poll());
    }
    keys.forEach(this::addDependencies);
    addRealTimeEdges();
    reportCycle(graph.shortestCycle());
    return new Report(
        effective.cardinality(), anomalies.values().stream().flatMap(List::stream).toList());
  }

  private KeyOrder key(String name) {
    return keys.computeIfAbsent(name, _ -> new KeyOrder());
  }

  private void markEffective(int transaction) {
    if (!effective.get(transaction)) {
      effective.set(transaction);
      uncheckedReaders.add(transaction);
    }
  }

  private void collectAppends(int writer) {
    Map<String, String> last = new HashMap<>();
    for (Access step : history.get(writer).steps()) {
      if (step instanceof Append(String key, String name)
          && key(key).elements.put(name, new Element(writer, last.put(key, name))) != null) {
        throw new IllegalArgumentException(key + " is given " + name + " twice");
      }
    }
  }

  private void collectReads(int reader) {
    Map<String, List<String>> appended = new HashMap<>();
    for (Access step : history.get(reader).steps()) {
      List<String> own = appended.computeIfAbsent(step.key(), _ -> new ArrayList<>());
      switch (step) {
        case Append append -> own.add(append.element());
        case Read read -> collect(reader, read, own);
      }
    }
  }

  private void collect(int reader, Read read, List<String> own) {
    KeyOrder key = key(read.key());
    List<String> seen = read.elements();
    int foreignCount = seen.size() - own.size();
    boolean seesOwn = foreignCount >= 0 && seen.subList(foreignCount, seen.size()).equals(own);
    if (!seesOwn) {
      report(Kind.OWN_WRITES, "a read of " + read.key() + " does not end with " + own, reader);
    } else if (foreignCount > 0 && writerOf(key, seen.get(foreignCount - 1)) == reader) {
      report(Kind.OWN_WRITES, "a read of " + read.key() + " has a later append", reader);
    }
    key.lastReader = Math.max(key.lastReader, reader);
    int common = Math.min(seen.size(), key.longest.size());
    for (int i = 0; i < common; i++) {
      if (!seen.get(i).equals(key.longest.get(i))) {
        String text =
            "element %d of %s is both %s and %s"
                .formatted(i + 1, read.key(), key.longest.get(i), seen.get(i));
        report(Kind.FORKED, text, key.longestReader, reader);
        return;
      }
    }
    for (int i = common; i < seen.size(); i++) {
      checkNewElement(reader, read, i);
    }
    if (seen.size() > common) {
      key.longest = seen;
      key.longestReader = reader;
    }
    if (seesOwn) {
      key.observedPrefixes.add(new ObservedPrefix(reader, foreignCount));
    }
  }

  /** Checks an element at a position that no earlier read has covered. */
  private void checkNewElement(int reader, Read read, int position) {
    String name = read.elements().get(position);
    Element element = key(read.key()).elements.get(name);
    String text = read.key() + " has " + name;
    if (element == null) {
      report(Kind.NEVER_APPENDED, text, reader);
      return;
    }
    if (element.ordered) {
      report(Kind.DOUBLED, text + " twice", element.writer, reader);
    } else if (history.get(element.writer).outcome() == TxnOutcome.REFUSED) {
      report(Kind.FROM_REFUSED, text, element.writer, reader);
    } else {
      markEffective(element.writer);
      if (element.previous != null
          && (position == 0 || !element.previous.equals(read.elements().get(position - 1)))) {
        report(Kind.TORN, text + ", but not after " + element.previous, element.writer, reader);
      }
    }
    element.ordered = true;
  }

  /**
   * Returns the transaction that appended the element, or -1 if the element was already reported as
   * an anomaly and is therefore left out of the graph.
   */
  private int writerOf(KeyOrder key, String name) {
    Element element = key.elements.get(name);
    return element != null && effective.get(element.writer) ? element.writer : -1;
  }

  private void addDependencies(String name, KeyOrder key) {
    int[] writers = key.longest.stream().mapToInt(element -> writerOf(key, element)).toArray();
    for (int i = 1; i < writers.length; i++) {
      addEdge(writers[i - 1], writers[i], Reason.WRITE_WRITE, name);
    }
    SequencedSet<Integer> sawAll = new LinkedHashSet<>();
    for (ObservedPrefix prefix : key.observedPrefixes) {
      if (prefix.length > 0) {
        addEdge(writers[prefix.length - 1], prefix.reader, Reason.WRITE_READ, name);
      }
      if (prefix.length < writers.length) {
        addEdge(prefix.reader, writers[prefix.length], Reason.READ_WRITE, name);
      } else {
        sawAll.add(prefix.reader);
      }
    }
    SequencedSet<Integer> unseen = unseenWriters(name, key);
    if (writers.length > 0) {
      unseen.forEach(unseenWriter ->
          addEdge(writers[writers.length - 1], unseenWriter, Reason.WRITE_WRITE, name));
    }
    addEdgesToUnseenWriters(name, sawAll, unseen);
  }

  /**
   * Returns the transactions whose appends to the key were never read. These appends follow all
   * others, in an unknown order.
   */
  private SequencedSet<Integer> unseenWriters(String name, KeyOrder key) {
    SequencedSet<Integer> unseen = new LinkedHashSet<>();
    key.elements.forEach((text, element) -> {
      if (!element.ordered && effective.get(element.writer)) {
        unseen.add(element.writer);
        if (key.lastReader >= 0
            && history.get(element.writer).returnNanos()
                < history.get(key.lastReader).callNanos()) {
          report(Kind.LOST, name + " lacks " + text, element.writer, key.lastReader);
        }
      }
    });
    return unseen;
  }

  private void addEdgesToUnseenWriters(
      String name, SequencedSet<Integer> readers, SequencedSet<Integer> unseen) {
    if (readers.isEmpty() || unseen.isEmpty()) {
      return;
    }
    int junction = graph.addJunction();
    unseen.forEach(writer -> graph.add(junction, writer, Reason.READ_WRITE, name));
    int firstReaderAndWriter = -1;
    for (int reader : readers) {
      if (!unseen.contains(reader)) {
        graph.add(reader, junction, Reason.READ_WRITE, name);
      } else if (firstReaderAndWriter < 0) {
        // This reader is also an unseen writer, so an edge to the junction would create a false
        // cycle.
        firstReaderAndWriter = reader;
        unseen.forEach(writer -> graph.add(reader, writer, Reason.READ_WRITE, name));
      } else {
        // This reader and firstReaderAndWriter each missed the other's append, so this edge closes
        // a cycle of length two. Only the shortest cycle is reported, so the edges to the other
        // writers are not needed.
        graph.add(reader, firstReaderAndWriter, Reason.READ_WRITE, name);
      }
    }
  }

  private void addEdge(int from, int to, Reason reason, String key) {
    if (from >= 0 && to >= 0) {
      graph.add(from, to, reason, key);
    }
  }

  /**
   * Adds the real-time order as a chain of junctions, one per response, that leads from each
   * response to every later invocation.
   */
  private void addRealTimeEdges() {
    Deque<Integer> byReturn =
        effective.stream()
            .boxed()
            .sorted(Comparator.comparingLong(i -> history.get(i).returnNanos()))
            .collect(Collectors.toCollection(ArrayDeque::new));
    int latest = -1;
    for (int called : effective.stream().toArray()) {
      while (history.get(byReturn.getFirst()).returnNanos() < history.get(called).callNanos()) {
        int junction = graph.addJunction();
        addEdge(byReturn.removeFirst(), junction, Reason.REAL_TIME, "");
        addEdge(latest, junction, Reason.REAL_TIME, "");
        latest = junction;
      }
      addEdge(latest, called, Reason.REAL_TIME, "");
    }
  }

  private void reportCycle(List<Edge> cycle) {
    if (!cycle.isEmpty()) {
      String text =
          cycle.stream()
              .map(edge -> "\n  " + describe(edge))
              .collect(Collectors.joining("", "each must come before the next", ""));
      report(Kind.CYCLE, text, cycle.stream().mapToInt(Edge::from).toArray());
    }
  }

  private String describe(Edge edge) {
    String from = history.get(edge.from()).name();
    String to = history.get(edge.to()).name();
    return switch (edge.reason()) {
      case WRITE_WRITE -> "%s appended to %s before %s did".formatted(from, edge.key(), to);
      case WRITE_READ -> "%s appended to %s, and %s read that".formatted(from, edge.key(), to);
      case READ_WRITE -> "%s read %s without the append of %s".formatted(from, edge.key(), to);
      case REAL_TIME -> "%s was answered before %s began".formatted(from, to);
    };
  }

  private void report(Kind kind, String text, int... transactions) {
    List<Anomaly> found = anomalies.computeIfAbsent(kind, _ -> new ArrayList<>());
    if (found.size() < MAX_ANOMALIES_PER_KIND) {
      found.add(
          new Anomaly(
              kind, text, Arrays.stream(transactions).distinct().mapToObj(history::get).toList()));
    }
  }
}
