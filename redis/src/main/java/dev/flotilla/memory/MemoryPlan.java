package dev.flotilla.memory;

/**
 * Divides a balancer's memory. Every size that depends on the heap is computed here.
 *
 * @param sharesHeap whether nodes run in the same heap, as in {@code flotilla up}
 */
public record MemoryPlan(long heapBytes, boolean sharesHeap) {
  private static final long MIB = 1 << 20;

  /** The heap that a balancer needs outside the pool, for its libraries and small tables. */
  public static final long FIXED_BYTES = 32 * MIB;

  /** The share of a caller in a small pool, which fits the largest request of any protocol. */
  private static final long MIN_SHARE_BYTES = 32 * MIB;

  /**
   * What a request that is still growing, or has yet to run, leaves free in {@link
   * Account#REQUESTS} and in its caller's share. Responses and small commands then need not wait
   * for it, nor for the {@link Reserve}.
   */
  public static final long HEADROOM_BYTES = 8 * MIB;

  /** The plan of a balancer with the least memory that is supported. */
  public static final MemoryPlan SMALLEST = forHeap(185 * MIB);

  public static MemoryPlan forHeap(long heapBytes) {
    return new MemoryPlan(heapBytes, /* sharesHeap= */ false);
  }

  /**
   * Returns the limit of all accounts in the heap together, without the caches. A quarter is left
   * for the caches' minimum and for garbage.
   */
  public long poolBytes() {
    return Math.max(120 * MIB, (heapBytes - 24 * MIB) / 4 * 3);
  }

  /** Returns the part of the pool that {@link Account.Kind#TRANSIENT} accounts may fill. */
  public long transientBytes() {
    return poolBytes() - heapBytes / 16;
  }

  /**
   * Returns how far the pool may be exceeded for a moment, so that a burst of other load costs no
   * client its watch, its subscription or its idle connection.
   */
  public long toleranceBytes() {
    return heapBytes / 32;
  }

  /**
   * Returns the use of the pool at which caches stop growing. It is below the size of the old
   * generation, because full caches would otherwise cause one full collection after another.
   */
  public long cacheBytes() {
    return poolBytes() / 3 * (sharesHeap ? 1 : 2);
  }

  public long limit(Account account) {
    return switch (account) {
      case REQUESTS, OPERATIONS, WATCHES -> Math.max(MIN_SHARE_BYTES, heapBytes / 4);
      case COMMANDS -> Math.max(128 * MIB, heapBytes / 2);
      case LARGE -> commandBytes() + heapBytes / 16;
      case RANGES -> Math.clamp(heapBytes / 4, 16 * MIB, 128 * MIB);
      case OVERDRAFT -> Math.max(32 * MIB, heapBytes / 8);
      case EVENTS -> Math.max(40 * MIB, heapBytes / 8);
      case CONNECTIONS -> heapBytes / 2;
      case SUBSCRIPTIONS -> Math.max(64 * MIB, heapBytes / 6);
      case RECORD_CACHE -> heapBytes / (sharesHeap ? 12 : 6);
      case PAGE_CACHE -> 32 * MIB + heapBytes / 12;
      case SCRIPT_CACHE -> Math.min(48 * MIB, heapBytes / 8);
      case TRACKING_CACHE -> 32 * MIB;
      case EVENT_CACHE -> heapBytes / 12;
      case SOCKETS -> Math.min(128 * MIB, heapBytes / 9);
      case GRPC -> 2 * Math.max(16 * MIB, heapBytes / 12);
    };
  }

  /** Returns how much of an account one user or anonymous address may hold. */
  public long callerLimit(Account account) {
    return switch (account) {
      case REQUESTS -> Math.max(MIN_SHARE_BYTES, limit(account) / 4);
      case WATCHES -> Math.max(MIN_SHARE_BYTES, limit(account) / 4 * 3);
      case EVENTS -> limit(account) / 2;
      default -> limit(account);
    };
  }

  /**
   * Returns the limit, with its headroom, of a caller's bodies for one destination, such as a
   * group. The rest of its share is for its other requests while that destination is silent.
   */
  public long destinationLimit(Account account) {
    return callerLimit(account) - (callerLimit(account) - HEADROOM_BYTES) / 4;
  }

  /** Returns the size below which a cache does not shrink. */
  public long minimum(Account cache) {
    return limit(cache) / 8;
  }

  /** Returns the limit of one running Redis command, MULTI or script, and of one reply. */
  public long commandBytes() {
    return heapBytes / 2;
  }

  /** Returns the direct memory that the accounts can fill together. */
  public long directBytes() {
    // A request or a range is copied there when it is sent. Requests are counted twice.
    return limit(Account.REQUESTS) / 2
        + limit(Account.RANGES)
        + limit(Account.GRPC)
        + limit(Account.SOCKETS);
  }
}
