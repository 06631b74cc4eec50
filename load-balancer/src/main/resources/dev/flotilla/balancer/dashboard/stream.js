// The event stream and its connection state: live, stale, reconnecting, paused or forbidden.

import { lines, request } from './http.js';

/** Snapshots come once a second; after this long without one, the data is stale. */
export const STALE_MILLIS = 3_000;

/** A stream without data for this long is reopened. */
const SILENT_MILLIS = 10_000;

/** A page hidden this long closes its stream: browsers allow six connections per server. */
const HIDDEN_MILLIS = 300_000;

const FIRST_RETRY_MILLIS = 500;
const LAST_RETRY_MILLIS = 5_000;
const CHECK_MILLIS = 500;

/** How long to wait before the attempt with this number, from 0. */
export function retryMillis(attempt) {
  return Math.min(LAST_RETRY_MILLIS, FIRST_RETRY_MILLIS * 2 ** Math.min(attempt, 8));
}

/**
 * Reads server-sent events, and reconnects. The browser's EventSource cannot send the login's header,
 * stops permanently after a status such as 502, and does not detect a stalled connection.
 */
export class Stream {
  #url;
  #onPast;
  #onCluster;
  #onFeed;
  #onChange;
  #now;
  /** Aborts the open request. */
  #source = null;
  #openedAt = 0;
  #heardSinceOpen = false;
  #lastDataAt = 0;
  #brokenSince = 0;
  #nextTryAt = 0;
  #attempt = 0;
  #hiddenSince = 0;
  #paused = false;
  #forbidden = false;
  /** A page that is kept for the back button must not hold a connection. */
  #left = false;

  /**
   * @param onPast, onCluster, onFeed called with an event's parsed data
   * @param onChange called when anything about {@link status} may have changed
   */
  constructor({
    url,
    onPast,
    onCluster,
    onFeed,
    onChange,
    now = () => Date.now(),
  }) {
    this.#url = url;
    this.#onPast = onPast;
    this.#onCluster = onCluster;
    this.#onFeed = onFeed;
    this.#onChange = onChange;
    this.#now = now;
  }

  /** Connects and keeps connected until the page is left. */
  start() {
    this.#connect();
    setInterval(() => this.check(), CHECK_MILLIS);
    document.addEventListener('visibilitychange', () => this.seen(!document.hidden));
    window.addEventListener('pagehide', () => {
      this.#left = true;
      this.#close();
    });
    window.addEventListener('pageshow', (event) => {
      this.#left = false;
      if (event.persisted) {
        this.#connect();
      }
    });
  }

  /**
   * {state, lastDataAt, brokenSince, nextTryAt}: the state is connecting, live, stale,
   * reconnecting, paused or forbidden; the times are in ms since 1970, 0 = none.
   */
  status() {
    return {
      state: this.#state(),
      lastDataAt: this.#lastDataAt,
      brokenSince: this.#brokenSince,
      nextTryAt: this.#nextTryAt,
    };
  }

  /** Ends for good: the user may not see the stream, and each attempt would be audited. */
  forbid() {
    this.#forbidden = true;
    this.#close();
    this.#onChange();
  }

  #state() {
    if (this.#forbidden) {
      return 'forbidden';
    }
    if (this.#paused) {
      return 'paused';
    }
    if (this.#brokenSince > 0) {
      return 'reconnecting';
    }
    if (this.#lastDataAt === 0) {
      return 'connecting';
    }
    return this.#now() - this.#lastDataAt > STALE_MILLIS ? 'stale' : 'live';
  }

  /** Runs due retries, detects stalled streams and pauses hidden pages. */
  check() {
    const now = this.#now();
    if (this.#hiddenSince > 0 && now - this.#hiddenSince > HIDDEN_MILLIS && !this.#paused) {
      this.#close();
      this.#paused = true;
    } else if (!this.#paused && this.#source === null && now >= this.#nextTryAt) {
      this.#connect();
    } else if (this.#source !== null) {
      const since = this.#heardSinceOpen ? this.#lastDataAt : this.#openedAt;
      if (now - since > SILENT_MILLIS) {
        this.#fail();
      }
    }
    this.#onChange();
  }

  /** Called when the page's visibility changes. */
  seen(visible) {
    this.#hiddenSince = visible ? 0 : this.#now();
    if (visible && this.#paused) {
      this.#paused = false;
      this.#brokenSince = this.#now();
      this.#connect();
    }
    this.check();
  }

  #connect() {
    if (this.#forbidden || this.#left) {
      return;
    }
    this.#close();
    const source = new AbortController();
    this.#source = source;
    this.#openedAt = this.#now();
    this.#heardSinceOpen = false;
    this.#nextTryAt = 0;
    const ended = () => {
      if (source === this.#source) {
        this.#fail();
        this.#onChange();
      }
    };
    this.#read(source.signal).then(ended, ended);
  }

  /** The balancer names each event, and gives its data in one line. */
  async #read(signal) {
    const response = await request(this.#url, { headers: { Accept: 'text/event-stream' }, signal });
    let type = null;
    for await (const line of lines(response)) {
      if (line.startsWith('event: ')) {
        type = line.slice('event: '.length);
      } else if (line.startsWith('data: ') && !signal.aborted) {
        this.#take(type, parsed(line.slice('data: '.length)));
      }
    }
  }

  #take(type, data) {
    if (data === null) {
      return;
    }
    if (type === 'cluster') {
      this.#heardSinceOpen = true;
      this.#lastDataAt = this.#now();
      this.#brokenSince = 0;
      this.#attempt = 0;
      this.#onCluster(data);
      this.#onChange();
    } else if (type === 'past') {
      this.#onPast(data);
    } else if (type === 'feed') {
      this.#onFeed(data);
    }
  }

  #fail() {
    this.#close();
    const now = this.#now();
    if (this.#brokenSince === 0) {
      this.#brokenSince = now;
    }
    this.#nextTryAt = now + retryMillis(this.#attempt);
    this.#attempt++;
  }

  #close() {
    if (this.#source !== null) {
      this.#source.abort();
      this.#source = null;
    }
  }
}

/** Parses a JSON object; null for anything else. */
function parsed(data) {
  try {
    const value = JSON.parse(data);
    return typeof value === 'object' && !Array.isArray(value) ? value : null;
  } catch {
    return null;
  }
}
