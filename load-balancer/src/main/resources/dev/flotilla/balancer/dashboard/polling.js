// What the pages of load and of slow operations share: a report that is read again and again.

import { fromBase64, keyLabel } from './bytes.js';
import { byId, h, setAttr, setText } from './dom.js';
import { describe, json } from './http.js';
import { address } from './router.js';

const PAUSE_MILLIS = 2_000;

/** Reads a report while its page is shown, unless the reader has paused it. */
export class Poll {
  #path;
  #draw;
  #note;
  #pause;
  #running = null;

  /** @param page its elements `PAGE-note` and `PAGE-pause` are this class's */
  constructor(page, path, draw) {
    this.#path = path;
    this.#draw = draw;
    this.#note = byId(`${page}-note`);
    this.#pause = byId(`${page}-pause`);
    this.#pause.addEventListener('click', () => (this.#running === null ? this.enter() : this.#hold()));
  }

  enter() {
    this.leave();
    this.#running = new AbortController();
    setText(this.#pause, 'Pause');
    this.#tell('Reading…', null);
    this.#read(this.#running.signal);
  }

  leave() {
    this.#running?.abort();
    this.#running = null;
  }

  #hold() {
    this.leave();
    setText(this.#pause, 'Resume');
    this.#tell('Paused.', null);
  }

  async #read(signal) {
    if (signal.aborted) {
      return;
    }
    const report = await json('GET', this.#path, { signal }).catch((failure) => failure);
    if (signal.aborted) {
      return;
    }
    if (report instanceof Error) {
      this.#tell(`This is not current. ${describe(report)}`, 'bad');
    } else if (this.#note.closest('.report').querySelector(':focus-visible:not([id])') !== null) {
      this.#tell('Paused while the keyboard is in a list.', null); // its rows would move away
    } else {
      const { warning } = report.sources;
      this.#tell(warning || 'Updated every two seconds.', warning === '' ? null : 'warn');
      this.#draw(report);
    }
    // Asking again would only open the dialog for logging in again. Hidden pages get no frames.
    if (report.status !== 401 && report.status !== 403) {
      setTimeout(() => requestAnimationFrame(() => this.#read(signal)), PAUSE_MILLIS);
    }
  }

  #tell(text, mark) {
    setText(this.#note, text);
    setAttr(this.#note, 'data-mark', mark);
  }
}

/** The name of a key in a report. A sharded key leads to the key browser. */
export function keyName({ keyBase64, cut, slot }) {
  if (keyBase64 === null) {
    return h('span', { class: 'muted', text: 'a key that you may not read' });
  }
  const bytes = fromBase64(keyBase64);
  const name = h('bdi', { class: 'key-name', text: `${keyLabel(bytes)}${cut ? '…' : ''}` });
  return slot === null ? name : h('a', { href: address('keys', { key: bytes }) }, name);
}
