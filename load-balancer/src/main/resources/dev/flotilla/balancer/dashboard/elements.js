// The elements of a hash, list, set, sorted set or stream, a page at a time.

import { excerptLabel, fromBase64, percentEncoded } from './bytes.js';
import { byId, h, setAttr, setText, show } from './dom.js';
import { count, integer, NONE } from './format.js';
import { json } from './http.js';
import { drawTable, Pager } from './pager.js';

const PAGE_ROWS = 25;

const text = ({ base64, size }) => excerptLabel(fromBase64(base64), size);
const value = (element) => text(element.value);
const rank = (element) => integer(element.rank);

function fields({ fields: shown, fieldCount }) {
  const pair = (field) => h('div', {}, h('bdi', { class: 'muted', text: text(field.name) }), ' ', h('bdi', { text: value(field) }));
  const more = fieldCount > shown.length ? h('div', { class: 'muted', text: `and ${count(fieldCount - shown.length, 'more field')}` }) : null;
  return h('div', {}, ...shown.map(pair), more);
}

const TYPES = {
  string: { name: 'string', nouns: ['value'], columns: { Value: value } },
  large_string: { name: 'large string' },
  hash: { name: 'hash', nouns: ['field'], columns: { Field: (field) => text(field.name), Value: value } },
  list: { name: 'list', nouns: ['element'], columns: { Index: rank, Element: value } },
  set: { name: 'set', nouns: ['member'], columns: { Member: value } },
  zset: { name: 'sorted set', nouns: ['member'], columns: { Rank: rank, Member: value, Score: (member) => member.score } },
  stream: { name: 'stream', nouns: ['entry', 'entries'], columns: { ID: (entry) => entry.id, Fields: fields } },
};

export function typeName(type) {
  return Object.hasOwn(TYPES, type) ? TYPES[type].name : type;
}

async function read(key, from) {
  const { type, size, elements } = await json('GET', `/api/elements?key=${percentEncoded(key)}&offset=${from}&limit=${PAGE_ROWS}`);
  const end = from + elements.length;
  const rows = elements.map((element, i) => ({ ...element, rank: from + i }));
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
