// The elements of a hash, list, set, sorted set or stream, a page at a time.

import { percentEncoded } from './bytes.js';
import { byId, h, setAttr, setText, show } from './dom.js';
import { excerptCell } from './excerpts.js';
import { count, integer, NONE } from './format.js';
import { json } from './http.js';
import { drawTable, Pager } from './pager.js';

const PAGE_ROWS = 25;

/** @param part picks an excerpt from an element */
const cell = (part) => (element) => excerptCell(part(element), async () => part((await element.readWhole()) ?? {}));
const value = cell((element) => element.value);
const rank = (element) => integer(element.rank);

function fields(entry) {
  const { fields: shown, fieldCount } = entry;
  const of = (i, part) => cell((element) => element.fields?.[i]?.[part])(entry);
  const pair = (_, i) => h('div', {}, h('span', { class: 'muted' }, of(i, 'name')), ' ', of(i, 'value'));
  const more = fieldCount > shown.length ? h('div', { class: 'muted', text: `and ${count(fieldCount - shown.length, 'more field')}` }) : null;
  return h('div', {}, ...shown.map(pair), more);
}

const TYPES = {
  string: { name: 'string', nouns: ['value'], columns: { Value: value } },
  large_string: { name: 'large string' },
  hash: { name: 'hash', nouns: ['field'], columns: { Field: cell((field) => field.name), Value: value } },
  list: { name: 'list', nouns: ['element'], columns: { Index: rank, Element: value } },
  set: { name: 'set', nouns: ['member'], columns: { Member: value } },
  zset: { name: 'sorted set', nouns: ['member'], columns: { Rank: rank, Member: value, Score: (member) => member.score } },
  stream: { name: 'stream', nouns: ['entry', 'entries'], columns: { ID: (entry) => entry.id, Fields: fields } },
};

export function typeName(type) {
  return Object.hasOwn(TYPES, type) ? TYPES[type].name : type;
}

async function read(key, from) {
  const path = `/api/elements?key=${percentEncoded(key)}`;
  const { type, size, elements } = await json('GET', `${path}&offset=${from}&limit=${PAGE_ROWS}`);
  const readWhole = async (rank) => (await json('GET', `${path}&offset=${rank}&limit=1&whole=true`)).elements[0];
  const end = from + elements.length;
  const rows = elements.map((element, i) => ({ ...element, rank: from + i, readWhole: () => readWhole(from + i) }));
  return { type, size, from, rows, next: elements.length > 0 && end < size ? end : null };
}

function draw({ type, size, from, rows }) {
  const { name, nouns, columns } = TYPES[type];
  setText(byId('key-type'), name);
  setText(byId('key-size'), count(size, ...nouns));
  setAttr(byId('elements-table'), 'data-type', type);
  drawTable(byId('elements-table'), columns, rows);
  if (rows.length === 0) {
    return size === 0 ? `The ${name} is empty.` : `The ${name} has become shorter. Go back, or load it again.`;
  }
  return rows.length === size ? '' : `${integer(from + 1)} to ${integer(from + rows.length)} of ${integer(size)}`;
}

export class ElementsView {
  #pager = new Pager('elements');

  open(key) {
    const clear = () => drawTable(byId('elements-table'), {}, []);
    clear();
    setText(byId('key-type'), NONE);
    setText(byId('key-size'), NONE);
    show(byId('elements'), true);
    this.#pager.open({ read: (from) => read(key, from ?? 0), draw, clear });
  }

  close() {
    this.#pager.close();
    show(byId('elements'), false);
  }
}
