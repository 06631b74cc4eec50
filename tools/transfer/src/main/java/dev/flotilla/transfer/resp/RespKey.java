package dev.flotilla.transfer.resp;

import static dev.flotilla.transfer.resp.RedisLink.command;
import static dev.flotilla.transfer.resp.RedisReplies.bytes;
import static dev.flotilla.transfer.resp.RedisReplies.integer;
import static dev.flotilla.transfer.resp.RedisReplies.text;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads one key from a Redis-compatible server during a live migration, and compares it with its
 * copy. Keys are opened in batches, which pipeline the reads of type, expiry and first page.
 */
public final class RespKey {
  /**
   * The tolerance for comparing expiry times. If a TTL is copied instead of an absolute time, the
   * two differ by the latency of the write.
   */
  static final long EXPIRY_TOLERANCE_MILLIS = 5_000;

  private static final int FIRST_PAGE_SIZE = 100;
  private static final int MAX_PAGE_SIZE = 1_000;

  /**
   * The limit on the arguments in a pipeline, which is sent in full before its replies are read.
   * Querying field expiry takes one argument per hash field.
   */
  private static final int MAX_PIPELINE_ARGUMENTS = 16_000;

  private static final Map<ByteString, KeyType> TYPES =
      Stream.concat(Stream.of(KeyType.STRING), KeyType.collections().stream())
          .collect(
              Collectors.toUnmodifiableMap(
                  type -> ByteString.copyFromUtf8(type.redisName()), type -> type));

  private final RedisLink link;
  private final ByteString name;
  private final LongSupplier clockMillis;

  /** Reads the expiry times of hash fields. Enabled only if both servers support them. */
  private final FieldExpiryReader fieldExpiry;

  private @Nullable KeyType type;
  private boolean isTypeAssumed;

  /** Whether TYPE found the key, but a later command did not. */
  private boolean hasVanished;

  private @Nullable String problem;
  private StreamSummary stream = StreamSummary.NONE;
  private @Nullable ElementPage firstPage;

  /** The TTL plus {@link #clockMillis} (the target's clock), or 0 if the key does not expire. */
  private long expiryFromTtlMillis;

  /** The expiry time on the server's clock, which Redis reports from 7.0 on, or 0 if unknown. */
  private long serverExpiryMillis;

  private RespKey(
      RedisLink link, ByteString name, LongSupplier clockMillis, FieldExpiryReader fieldExpiry) {
    this.link = link;
    this.name = name;
    this.clockMillis = clockMillis;
    this.fieldExpiry = fieldExpiry;
  }

  /** Opens keys in two round trips, plus one if there are streams and one if there are hashes. */
  public static List<RespKey> open(
      RedisLink link,
      List<ByteString> names,
      LongSupplier clockMillis,
      FieldExpiryReader fieldExpiry) {
    List<RespKey> keys =
        names.stream().map(name -> new RespKey(link, name, clockMillis, fieldExpiry)).toList();
    Pipeline pipeline = new Pipeline(link);
    for (RespKey key : keys) {
      pipeline.add(command("TYPE", key.name), key::setType);
      pipeline.add(command("PTTL", key.name), key::setTimeToLive);
    }
    pipeline.run();
    keys.forEach(key -> key.requestStreamInfo(pipeline));
    pipeline.run();
    for (RespKey key : keys) {
      key.requestFirstPage(pipeline);
      key.requestExpiryTime(pipeline);
    }
    pipeline.run();
    keys.forEach(key -> key.requestFieldExpiry(pipeline));
    pipeline.run();
    return keys;
  }

  /**
   * Opens the target's copies of keys for {@link #matches}. To save a round trip, each copy is
   * assumed to have its original's type, and is unreadable if it does not.
   */
  public static List<RespKey> openCopies(RedisLink link, List<RespKey> originals) {
    List<RespKey> copies = new ArrayList<>();
    Pipeline pipeline = new Pipeline(link);
    for (RespKey original : originals) {
      RespKey copy =
          new RespKey(link, original.name, original.clockMillis, original.fieldExpiry.forTarget());
      copy.type = original.type == null ? KeyType.UNKNOWN : original.type;
      copy.isTypeAssumed = true;
      copy.stream = original.stream;
      copy.requestFirstPage(pipeline);
      copy.requestStreamInfo(pipeline);
      pipeline.add(command("PTTL", copy.name), copy::setTimeToLive);
      copies.add(copy);
    }
    pipeline.run();
    copies.forEach(key -> key.requestFieldExpiry(pipeline));
    pipeline.run();
    // UNKNOWN remains if the target has a key that the source lacks. That key may be a hash whose
    // fields have just expired at the source and are about to expire here, which is no difference.
    // Read it with its real type to find out.
    copies.replaceAll(copy ->
        copy.type == KeyType.UNKNOWN && copy.fieldExpiry.isEnabled() ? copy.reopenAt(link) : copy);
    return copies;
  }

  /** Returns a key that is known to be absent. */
  public static RespKey absent(
      RedisLink link, ByteString name, LongSupplier clockMillis, FieldExpiryReader fieldExpiry) {
    return new RespKey(link, name, clockMillis, fieldExpiry);
  }

  /**
   * Fills an instance created by {@link #absent} with a complete value, which must not be a stream.
   * The expiry time is on the server's clock, or 0 if the key does not expire.
   */
  public void preload(
      KeyType kind, List<Element> elements, long expiresAtMillis, long serverMillis) {
    type = kind;
    firstPage =
        new ElementPage(
            kind == KeyType.HASH
                ? elements.stream()
                    .filter(field -> !((Element.Field) field).hasExpired(serverMillis))
                    .map(fieldExpiry::onTargetClock)
                    .toList()
                : elements,
            null);
    serverExpiryMillis = expiresAtMillis;
    if (expiresAtMillis != 0) {
      setTimeToLive(Reply.integer(Math.max(0, expiresAtMillis - serverMillis)));
    }
  }

  /** Opens the key with the same name on the target server. */
  RespKey reopenAt(RedisLink other) {
    return open(other, List.of(name), clockMillis, fieldExpiry.forTarget()).getFirst();
  }

  private void setType(Reply reply) {
    if (reply instanceof Reply.Failure) {
      onError(reply);
      return;
    }
    // Kvrocks has a separate type for bitmaps, which GET reads.
    type =
        text(reply).equals("bitmap")
            ? KeyType.STRING
            : TYPES.get(reply instanceof Reply.Status status ? status.text() : bytes(reply));
    if (type == null && !text(reply).equals("none")) {
      problem = "it has the type " + text(reply) + ", which belongs to a module or a later Redis";
    }
  }

  private void setTimeToLive(Reply reply) {
    if (reply instanceof Reply.Failure) {
      onError(reply);
    } else if (integer(reply) < -1) {
      hasVanished |= type != null;
      type = null;
    } else if (integer(reply) >= 0) {
      long now = clockMillis.getAsLong();
      expiryFromTtlMillis = now + Math.min(integer(reply), TxnLimits.MAX_EXPIRES_AT_MILLIS - now);
    }
  }

  private void requestExpiryTime(Pipeline pipeline) {
    if (expiryFromTtlMillis != 0) {
      pipeline.add(
          command("PEXPIRETIME", name),
          reply ->
              serverExpiryMillis = reply instanceof Reply.Int at ? Math.max(0, at.value()) : 0);
    }
  }

  private void requestStreamInfo(Pipeline pipeline) {
    if (type == KeyType.STREAM) {
      pipeline.add(
          command("XINFO", "STREAM", name),
          first -> {
            Reply reply =
                mayBeTooLarge(first)
                    ? link.tryCallForValue(command("XINFO", "STREAM", name))
                    : first;
            if (reply instanceof Reply.Failure) {
              onError(reply);
            } else if (StreamSummary.of(reply) instanceof StreamSummary summary) {
              stream = summary;
            } else {
              onError(Reply.error("XINFO STREAM lacks last-generated-id or length"));
            }
          });
    }
  }

  private void requestFirstPage(Pipeline pipeline) {
    KeyType kind = type;
    if (kind != null && kind != KeyType.UNKNOWN) {
      pipeline.add(
          ElementPage.request(
              kind, name, ElementPage.START, FIRST_PAGE_SIZE, stream.header().lastId()),
          reply -> {
            if (!(reply instanceof Reply.Failure)) {
              firstPage = ElementPage.of(kind, reply, ElementPage.START, FIRST_PAGE_SIZE);
            } else if (!mayBeTooLarge(reply)) {
              onError(reply);
            }
          });
    }
  }

  private boolean needsFieldExpiry(ElementPage page) {
    return type == KeyType.HASH && fieldExpiry.isEnabled() && !page.elements().isEmpty();
  }

  private void requestFieldExpiry(Pipeline pipeline) {
    ElementPage page = firstPage;
    if (page != null && needsFieldExpiry(page)) {
      pipeline.add(
          FieldExpiryReader.request(name, page),
          reply -> firstPage = mayBeTooLarge(reply) ? null : withFieldExpiry(page, reply));
    }
  }

  private @Nullable ElementPage withFieldExpiry(ElementPage page, Reply reply) {
    if (reply instanceof Reply.Failure) {
      onError(reply);
      return null;
    }
    return fieldExpiry.addTo(page, reply);
  }

  private void onError(Reply failure) {
    String text = text(failure);
    // A key that is deleted or replaced while it is read counts as absent. That change makes the
    // migration copy the key again.
    if ((isTypeAssumed || !failure.isError("WRONGTYPE")) && !text.equals("ERR no such key")) {
      problem = "it cannot be read: " + text;
    }
    hasVanished = true;
    type = null;
  }

  /**
   * Returns whether a smaller request may succeed. Servers report their limits with the general
   * code, so any such error counts, until the request is for a single element.
   */
  private static boolean mayBeTooLarge(Reply page) {
    return page.equals(RedisLink.REPLY_TOO_LARGE) || page.isError("ERR");
  }

  public ByteString name() {
    return name;
  }

  /**
   * Returns the key's type, or null if the key is absent or has a {@link #problem}. The type may
   * become null while the key is read.
   */
  public @Nullable KeyType type() {
    return type;
  }

  /** Returns why the key cannot be read, or null if it can. */
  public @Nullable String problem() {
    return problem;
  }

  public boolean isAbsent() {
    return type == null && problem == null;
  }

  public boolean hasConsumerGroups() {
    return stream.hasGroups();
  }

  /** Returns whether the key is a stream that remembers IDs of XADD IDMP. */
  public boolean hasProducers() {
    return stream.hasProducers();
  }

  void discardFirstPage() {
    firstPage = null;
  }

  StreamSummary stream() {
    return stream;
  }

  /** Returns whether the first page was dropped because the batch's replies were too large. */
  public boolean wasFirstPageDropped() {
    return type != null && firstPage == null;
  }

  /** Returns the number of elements, which costs a round trip unless all are in the first page. */
  public long size() {
    if (firstPage != null && firstPage.next() == null) {
      return firstPage.elements().size();
    }
    Reply size =
        switch (type) {
          case null -> Reply.ZERO;
          case STRING, LARGE_STRING, UNKNOWN -> Reply.integer(1);
          case STREAM -> Reply.integer(stream.length());
          case LIST -> link.tryCall("LLEN", name);
          case SET -> link.tryCall("SCARD", name);
          case HASH -> link.tryCall("HLEN", name);
          case ZSET -> link.tryCall("ZCARD", name);
        };
    return size instanceof Reply.Int count ? count.value() : 0;
  }

  /**
   * Returns the expiry time for a copy, which preserves the absolute time if this server's clock
   * agrees with the target's, and otherwise the TTL.
   */
  long expiresAtMillis() {
    return serverExpiryMillis > 0
            && Math.abs(serverExpiryMillis - expiryFromTtlMillis) < EXPIRY_TOLERANCE_MILLIS / 2
        ? serverExpiryMillis
        : expiryFromTtlMillis;
  }

  /** Returns whether the key is absent or about to expire, so the other server may lack it. */
  public boolean isAbsentOrExpiring() {
    return type == null
        || (expiryFromTtlMillis != 0
            && expiryFromTtlMillis - clockMillis.getAsLong() <= EXPIRY_TOLERANCE_MILLIS)
        || areAllFieldsExpiring();
  }

  private boolean areAllFieldsExpiring() {
    return type == KeyType.HASH
        && firstPage != null
        && firstPage.next() == null
        && firstPage.elements().stream()
            .allMatch(field ->
                ((Element.Field) field).hasExpired(fieldExpiry.expiringSoonCutoffMillis()));
  }

  /**
   * Reads all elements. A stream's consumer groups come first, because {@link RespTarget} recreates
   * their pending entries by temporarily adding entries with those ids, which XADD would reject
   * once the copy has later ones.
   */
  public void read(Consumer<Element> elements) {
    readConsumerGroups(elements);
    boolean[] isEmpty = {true};
    readPages(ElementPage.START, elements.andThen(_ -> isEmpty[0] = false));
    if (isEmpty[0] && type != KeyType.STREAM) {
      type = null; // the key was deleted after its type was read
    }
  }

  void readConsumerGroups(Consumer<Element> elements) {
    if (hasConsumerGroups()) {
      new ConsumerGroupReader(link, name, clockMillis, this::onError)
          .read(stream.header().entriesAdded(), elements);
    }
  }

  /** Reads the elements page by page from {@code start}, or nothing if that is null. */
  void readPages(@Nullable String start, Consumer<Element> elements) {
    if (type == KeyType.LIST) {
      readList(elements);
      return;
    }
    if ((type == KeyType.SET || type == KeyType.HASH || type == KeyType.ZSET)
        && (firstPage == null || firstPage.elements().size() >= FIRST_PAGE_SIZE)
        && link.isKvrocks()) {
      scanKvrocks(type, elements);
      return;
    }
    String from = start;
    if (firstPage != null && ElementPage.START.equals(from)) {
      from = firstPage.next();
      firstPage.elements().forEach(elements);
    }
    for (int count = type == KeyType.STRING ? 1 : FIRST_PAGE_SIZE; from != null && type != null; ) {
      ElementPage page = readPage(type, from, count);
      if (page != null) {
        page.elements().forEach(elements);
        from = page.next();
      }
      count = nextCount(count, page);
    }
  }

  /** Scans a sorted set too, because Kvrocks finds a rank by walking from the first member. */
  private void scanKvrocks(KeyType kind, Consumer<Element> elements) {
    KvrocksScan scan = new KvrocksScan(/* bySlot= */ false);
    for (int usual = FIRST_PAGE_SIZE;
        type != null && scan.cursor() instanceof ByteString cursor; ) {
      int count = scan.count(usual);
      ElementPage page =
          readPage(
              ElementPage.scan(kind, name, cursor, count),
              count,
              reply ->
                  ElementPage.ofScan(
                      kind, reply, scan.advance(reply, kind == KeyType.SET ? 1 : 2, count)));
      if (page != null) {
        page.elements().forEach(elements);
      }
      usual = page == null && scan.shrink() ? usual : nextCount(usual, page);
    }
  }

  /** Reads a list with a {@link ListCursor}, because its indexes may shift between two pages. */
  private void readList(Consumer<Element> elements) {
    ListCursor cursor = new ListCursor();
    if (firstPage != null) {
      cursor
          .advance(
              firstPage.elements(), firstPage.next() == null ? Integer.MAX_VALUE : FIRST_PAGE_SIZE)
          .forEach(elements);
    }
    for (int count = FIRST_PAGE_SIZE; !cursor.hasEnded() && type != null; ) {
      ElementPage page = readPage(type, Long.toString(cursor.start(count)), count);
      if (page != null) {
        cursor.advance(page.elements(), count).forEach(elements);
      }
      count = nextCount(count, page);
    }
  }

  /** Reads a list's elements from index {@code from}, inclusive, to {@code to}, exclusive. */
  void readRange(long from, long to, Consumer<Element> elements) {
    long next = from;
    for (int count = FIRST_PAGE_SIZE; next < to && type != null; ) {
      count = (int) Math.min(count, to - next);
      ElementPage page = readPage(type, Long.toString(next), count);
      if (page != null) {
        page.elements().forEach(elements);
        next += count;
      }
      count = nextCount(count, page);
    }
  }

  /** Reads one page. Returns null if the page is too large, or if the key cannot be read. */
  private @Nullable ElementPage readPage(KeyType kind, String from, int count) {
    return readPage(
        ElementPage.request(kind, name, from, count, stream.header().lastId()),
        count,
        reply -> ElementPage.of(kind, reply, from, count));
  }

  private @Nullable ElementPage readPage(
      List<ByteString> request, int count, Function<Reply, ElementPage> parser) {
    Reply reply =
        count == 1 ? link.tryCallForValue(request) : link.pipeline(List.of(request)).getFirst();
    if (!(reply instanceof Reply.Failure)) {
      ElementPage page = parser.apply(reply);
      return needsFieldExpiry(page)
          ? withFieldExpiry(
              page, link.pipeline(List.of(FieldExpiryReader.request(name, page))).getFirst())
          : page;
    }
    if (!mayBeTooLarge(reply) || count == 1) {
      onError(reply);
    }
    return null;
  }

  private static int nextCount(int count, @Nullable ElementPage page) {
    return page == null ? Math.max(1, count / 8) : Math.min(MAX_PAGE_SIZE, 2 * count);
  }

  /** Reads both keys, and returns whether they have the same type, expiry and elements. */
  public boolean matches(RespKey copy) {
    boolean isSame =
        (type == null || copy.type == null)
            ? isAbsentOrExpiring() && copy.isAbsentOrExpiring()
            : matchesMetadata(copy) && matchesElements(copy);
    // A server may answer for a key that it cannot read as if the key had just been deleted.
    return isSame
        && problem == null
        && copy.problem == null
        && (!hasVanished || text(link.tryCall("TYPE", name)).equals("none"));
  }

  boolean matchesMetadata(RespKey copy) {
    return type == copy.type
        && Math.abs(expiryFromTtlMillis - copy.expiryFromTtlMillis) <= EXPIRY_TOLERANCE_MILLIS
        && stream.matches(copy.stream);
  }

  /**
   * Compares digests of both values, leaving out the hash fields that have expired or are about to
   * expire when the reads end.
   */
  private boolean matchesElements(RespKey copy) {
    KeyType kind = Objects.requireNonNull(type);
    long startMillis = fieldExpiry.expiringSoonCutoffMillis();
    ValueDigest own = new ValueDigest(kind, startMillis);
    ValueDigest other = new ValueDigest(kind, startMillis);
    read(own);
    copy.read(other);
    if (hasUnreadElements(own.count())) {
      return false;
    }
    long endMillis = fieldExpiry.expiringSoonCutoffMillis();
    return own.excludingExpiredBy(endMillis) == other.excludingExpiredBy(endMillis);
  }

  /**
   * Returns whether the server counts more elements than its pages had. The copy was made from the
   * same pages, so comparing the elements would not show that. HLEN may count expired fields.
   */
  private boolean hasUnreadElements(long read) {
    if (read < FIRST_PAGE_SIZE || (type == KeyType.HASH && fieldExpiry.isEnabled())) {
      return false;
    }
    discardFirstPage();
    return size() > read;
  }

  /** A pipeline of commands, with a handler for each reply. */
  private static final class Pipeline {
    private final RedisLink link;
    private final List<List<ByteString>> commands = new ArrayList<>();
    private final List<Consumer<Reply>> handlers = new ArrayList<>();

    private int argumentCount;

    Pipeline(RedisLink link) {
      this.link = link;
    }

    void add(List<ByteString> command, Consumer<Reply> handler) {
      commands.add(command);
      handlers.add(handler);
      argumentCount += command.size();
      if (argumentCount > MAX_PIPELINE_ARGUMENTS) {
        run();
      }
    }

    void run() {
      Iterator<Reply> replies = link.pipeline(commands).iterator();
      handlers.forEach(handler -> handler.accept(replies.next()));
      commands.clear();
      handlers.clear();
      argumentCount = 0;
    }
  }
}
