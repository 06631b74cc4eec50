// The live feed: what happened to the cluster, newest first, at most 200 events.

import { byId, h, icon, setAttr, setText, show } from './dom.js';
import { dateAndClock, isoInstant, when } from './format.js';

export const MAX_EVENTS = 200;

const SEVERITY = {
  info: { word: 'info', icon: 'info' },
  warn: { word: 'warning', icon: 'warn' },
  bad: { word: 'bad', icon: 'bad' },
};

const MAX_TEXT = 500;

/** Fills in an event's missing fields; null if it has no text. Pure. */
export function feedEvent(raw) {
  if (typeof raw.text !== 'string') {
    return null;
  }
  const at = typeof raw.at === 'number' ? raw.at : 0;
  const kind = typeof raw.kind === 'string' ? raw.kind : 'event';
  const group = typeof raw.group === 'string' ? raw.group : null;
  const node = typeof raw.node === 'string' ? raw.node : null;
  return {
    key: `${raw.id}|${at}|${kind}|${group}|${node}`,
    at,
    kind,
    severity: Object.hasOwn(SEVERITY, raw.severity) ? raw.severity : 'info',
    group,
    node,
    text: raw.text.slice(0, MAX_TEXT),
  };
}

/**
 * The newest events, without duplicates. The balancer resends events after a reconnect and reuses
 * ids after a restart, so the id alone does not identify an event.
 */
export class FeedLog {
  /** Newest first. */
  events = [];
  #keys = new Set();

  constructor(limit = MAX_EVENTS) {
    this.limit = limit;
  }

  /**
   * Inserts an event in time order.
   *
   * @returns its index, or -1 when it is a duplicate or too old
   */
  add(event) {
    if (this.#keys.has(event.key)) {
      return -1;
    }
    let at = 0;
    while (at < this.events.length && this.events[at].at > event.at) {
      at++;
    }
    if (at >= this.limit) {
      return -1;
    }
    this.events.splice(at, 0, event);
    this.#keys.add(event.key);
    while (this.events.length > this.limit) {
      this.#keys.delete(this.events.pop().key);
    }
    return at;
  }
}

export class FeedView {
  #list = byId('feed');
  #empty = byId('feed-empty');
  #log = new FeedLog();
  #waiting = [];
  #buttons = new Map();
  #hidden = new Set();

  constructor() {
    for (const severity of Object.keys(SEVERITY)) {
      const button = byId(`feed-${severity}`);
      this.#buttons.set(severity, button);
      button.addEventListener('click', () => this.#toggle(severity));
    }
  }

  /** Queues a raw event for the next {@link update}. */
  take(raw) {
    const event = feedEvent(raw);
    if (event !== null) {
      this.#waiting.push(event);
      if (this.#waiting.length > MAX_EVENTS) {
        this.#waiting.shift();
      }
    }
  }

  update() {
    for (const event of this.#waiting) {
      const at = this.#log.add(event);
      if (at >= 0) {
        this.#list.insertBefore(item(event), this.#list.children[at] ?? null);
      }
    }
    this.#waiting.length = 0;
    while (this.#list.children.length > this.#log.events.length) {
      this.#list.lastElementChild.remove();
    }
    this.#count();
  }

  #toggle(severity) {
    if (this.#hidden.has(severity)) {
      this.#hidden.delete(severity);
    } else {
      this.#hidden.add(severity);
    }
    setAttr(this.#list, 'data-hide', [...this.#hidden].join(' '));
    this.#count();
  }

  #count() {
    let visible = 0;
    for (const [severity, button] of this.#buttons) {
      const count = this.#log.events.filter((event) => event.severity === severity).length;
      const shown = !this.#hidden.has(severity);
      setAttr(button, 'aria-pressed', shown);
      setText(button.querySelector('.count'), String(count));
      visible += shown ? count : 0;
    }
    show(this.#empty, visible === 0);
    const none = 'No events since this balancer started to watch.';
    const filtered = 'Every event is filtered out.';
    setText(this.#empty, this.#log.events.length === 0 ? none : filtered);
  }
}

function item(event) {
  const { word, icon: symbol } = SEVERITY[event.severity];
  const where = [event.group, event.node].filter((part) => part !== null).join(' · ');
  return h(
    'li',
    { 'data-testid': 'feed-item', 'data-kind': event.kind, 'data-severity': event.severity },
    h('time', {
      datetime: isoInstant(event.at),
      title: dateAndClock(event.at),
      text: when(event.at, Date.now()),
    }),
    h('span', { class: 'severity' }, icon(symbol), h('span', { text: word })),
    h('span', { class: 'feed-text', text: event.text }),
    h('span', { class: 'feed-where', text: where === '' ? event.kind : `${event.kind} · ${where}` }),
  );
}
