// The live feed: what happened to the cluster, newest first, at most 200 events.

import { byId, h, icon, reconcile, setAttr, setText, show } from './dom.js';
import { dateAndClock, isoInstant, when } from './format.js';

export const MAX_EVENTS = 200;

/** The overview shows this many. */
const LATEST = 6;

const SEVERITY = { info: 'Info', warn: 'Warning', bad: 'Critical' };

/** Kinds that every election and every backup has many of. Another event tells the outcome. */
const STEPS = new Set(['election', 'backup-step']);

/** The limit per severity, so that routine deletions evict neither a flush nor other events. */
const MAX_DELETIONS = 24;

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

/** The event as a sentence. Names keep their case, so only an article gets a capital. Pure. */
export function eventSentence({ text }) {
  return text.replace(/^(?:the|an?) /, (word) => word[0].toUpperCase() + word.slice(1)).replace(/(?<![.!?])$/, '.');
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
    const surplus = this.events.filter(({ kind, severity }) => kind === 'mass-deletion' && severity === event.severity)[MAX_DELETIONS];
    if (surplus !== undefined) {
      this.events.splice(this.events.indexOf(surplus), 1);
      this.#keys.delete(surplus.key);
    }
    while (this.events.length > this.limit) {
      this.#keys.delete(this.events.pop().key);
    }
    return surplus === event ? -1 : at;
  }
}

export class FeedView {
  #log = new FeedLog();
  #hidden = new Set();
  #details = byId('feed-details');

  constructor() {
    for (const severity of Object.keys(SEVERITY)) {
      byId(`feed-${severity}`).addEventListener('click', () => {
        if (!this.#hidden.delete(severity)) {
          this.#hidden.add(severity);
        }
        this.update();
      });
    }
    this.#details.addEventListener('change', () => this.update());
  }

  /** Keeps a raw event for the next {@link update}. */
  take(raw) {
    const event = feedEvent(raw);
    if (event !== null) {
      this.#log.add(event);
    }
  }

  update() {
    const outcomes = this.#log.events.filter((event) => !STEPS.has(event.kind));
    const events = this.#details.checked ? this.#log.events : outcomes;
    for (const severity of Object.keys(SEVERITY)) {
      const button = byId(`feed-${severity}`);
      setAttr(button, 'aria-pressed', !this.#hidden.has(severity));
      setText(button.querySelector('.count'), String(events.filter((event) => event.severity === severity).length));
    }
    const shown = events.filter((event) => !this.#hidden.has(event.severity));
    reconcile(byId('feed'), shown, (event) => event.key, item);
    reconcile(byId('feed-latest'), outcomes.slice(0, LATEST), (event) => event.key, item);
    show(byId('feed-empty'), shown.length === 0);
    const none = 'Nothing has happened since this balancer started.';
    setText(byId('feed-empty'), this.#log.events.length === 0 ? none : 'The filters hide every event.');
  }
}

function item(event) {
  const time = h('time', { datetime: isoInstant(event.at), title: dateAndClock(event.at) });
  const root = h(
    'li',
    { 'data-testid': 'feed-item', 'data-kind': event.kind, 'data-severity': event.severity },
    h('span', { class: 'severity' }, icon(event.severity), h('span', { text: SEVERITY[event.severity] })),
    h('span', { class: 'feed-text', text: eventSentence(event), title: eventSentence(event) }),
    time,
  );
  return { root, update: () => setText(time, when(event.at, Date.now())) };
}
