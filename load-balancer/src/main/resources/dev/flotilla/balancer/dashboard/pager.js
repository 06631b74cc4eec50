// Pages through a list, and draws tables of text.

import { byId, h, setAttr, setText, show } from './dom.js';
import { describe, Failure } from './http.js';

/** The pages that the button Back remembers. */
const MAX_BACK = 200;

/** A read that may succeed later is repeated after this long, so that its error ends with its cause. */
export const RETRY_MILLIS = 3_000;

/** Drives the elements NAME-note, NAME-pager, NAME-back and NAME-next. */
export class Pager {
  #name;
  #source = null;
  /** Where each page up to the shown one begins. */
  #positions = [null];
  #next = null;
  #requests = 0;

  constructor(name) {
    this.#name = name;
    this.#part('back').addEventListener('click', () => this.#load(this.#positions.slice(0, -1)));
    this.#part('next').addEventListener('click', () => this.#load([...this.#positions, this.#next].slice(-MAX_BACK)));
  }

  /**
   * Shows the first page.
   *
   * @param source `read(position)` answers {rows, next}, where null is the first position and the
   *     end; `draw(page, number)` shows that and returns a sentence about it; `clear()` shows nothing
   */
  open(source) {
    this.#source = source;
    return this.#load([null]);
  }

  reload() {
    return this.#source === null ? null : this.#load(this.#positions);
  }

  /** Drops the answer that is under way. */
  close() {
    this.#source = null;
    this.#requests++;
  }

  #part(part) {
    return byId(`${this.#name}-${part}`);
  }

  async #load(positions) {
    const request = ++this.#requests;
    const pressed = this.#part('pager').contains(document.activeElement) ? document.activeElement : null;
    this.#tell('Reading…', null);
    this.#offer(false, false);
    const page = await this.#source.read(positions.at(-1)).catch((error) => error);
    if (request !== this.#requests) {
      return;
    }
    this.#positions = positions;
    if (page instanceof Error) {
      this.#next = null;
      this.#source.clear();
      this.#tell(page instanceof Failure ? describe(page) : page.message, 'bad');
      if (page.retryable) {
        setTimeout(() => request === this.#requests && this.#part('note').checkVisibility() && this.reload(), RETRY_MILLIS);
      }
    } else {
      this.#next = page.next;
      this.#tell(this.#source.draw(page, positions.length), null);
    }
    this.#offer(positions.length > 1, this.#next !== null);
    show(this.#part('pager'), positions.length > 1 || this.#next !== null);
    if (pressed !== null) {
      (pressed.disabled ? this.#part('pager').querySelector(':enabled') : pressed)?.focus({ preventScroll: true });
    }
  }

  #tell(text, mark) {
    setText(this.#part('note'), text);
    setAttr(this.#part('note'), 'data-mark', mark);
  }

  #offer(back, next) {
    this.#part('back').disabled = !back;
    this.#part('next').disabled = !next;
  }
}

/** @param columns {title: (row, index) => text or an element} */
export function drawTable(table, columns, rows) {
  const entries = Object.entries(columns);
  const cells = (row, index) => entries.map(([title, content]) => h('td', { 'data-label': title }, content(row, index)));
  table.replaceChildren(
    h('thead', {}, h('tr', {}, ...entries.map(([title]) => h('th', { scope: 'col', text: title })))),
    h('tbody', {}, ...rows.map((row, index) => h('tr', {}, ...cells(row, index)))),
  );
  show(table, rows.length > 0);
}
