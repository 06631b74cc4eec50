// Turns Markdown into elements. Supports only what the runbook and the API's reference use.

import { h } from './dom.js';

const INLINE = /`([^`]+)`|\[([^\]]+)\]\(([^)]+)\)|\*\*([^*]+)\*\*|\*([^*]+)\*/g;

/** "Replace a node" as replace-a-node, as links name it. */
export function slug(title) {
  return title.toLowerCase().replace(/[^a-z0-9 _-]/g, '').replaceAll(' ', '-');
}

function inline(words, link) {
  const nodes = [];
  let from = 0;
  for (const match of words.matchAll(INLINE)) {
    const [all, code, label, target, strong, emphasis] = match;
    nodes.push(words.slice(from, match.index));
    from = match.index + all.length;
    if (code !== undefined) {
      nodes.push(h('code', { text: code.replaceAll('\\|', '|') }));
    } else if (target?.startsWith('#')) {
      nodes.push(link(label.replaceAll('`', ''), target.slice(1)));
    } else if (label !== undefined) {
      // A link without a folder is one of the runbook, to a page beside it.
      nodes.push(`${label} (docs/${target.startsWith('../') ? target.slice(3) : `operate/${target}`})`);
    } else {
      nodes.push(strong === undefined ? h('em', { text: emphasis }) : h('strong', { text: strong }));
    }
  }
  return [...nodes, words.slice(from)];
}

function row(line, tag, link) {
  const cells = line.replace(/^\||\|$/g, '').split(/(?<!\\)\|/).map((cell) => cell.trim());
  return h('tr', {}, ...cells.map((cell) => h(tag, {}, ...(cell === '' ? [] : inline(cell, link)))));
}

function table(lines, link) {
  const [head, , ...rows] = lines;
  return h(
    'table',
    {},
    h('thead', {}, row(head, 'th', link)),
    h('tbody', {}, ...rows.map((line) => row(line, 'td', link))),
  );
}

/**
 * Lines of a section as elements: tables, lists and paragraphs, with blank lines between.
 *
 * @param link makes the element for a link within the page, from its label and its anchor
 */
export function blocks(lines, link) {
  return lines
    .join('\n')
    .split(/\n{2,}/)
    .map((block) => block.trim())
    .filter((block) => block !== '')
    .map((block) => {
      if (block.startsWith('|')) {
        return table(block.split('\n'), link);
      }
      const item = /^(?:- |\d+\. )/m;
      if (item.test(block.slice(0, 4))) {
        const items = block.split(/^(?:- |\d+\. )/m).filter((each) => each !== '');
        const tag = block.startsWith('- ') ? 'ul' : 'ol';
        return h(tag, {}, ...items.map((each) => h('li', {}, ...inline(each.replaceAll('\n', ' '), link))));
      }
      return h('p', {}, ...inline(block.replaceAll('\n', ' '), link));
    });
}
