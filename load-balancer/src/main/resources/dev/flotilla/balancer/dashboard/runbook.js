// Shows runbook sections in a dialog. Supports only the Markdown that the runbook uses.

import { byId, h, setText } from './dom.js';

const INLINE = /`([^`]+)`|\[([^\]]+)\]\(([^)]+)\)|\*\*([^*]+)\*\*|\*([^*]+)\*/g;

let text = null;

/** "Replace a node" as replace-a-node, as links name it. */
function slug(title) {
  return title.toLowerCase().replaceAll(' ', '-');
}

/** The title and the lines of a section, or null. Pure. */
export function section(markdown, name) {
  const part = `\n${markdown}`.split('\n## ').find((each) => slug(each.split('\n', 1)[0]) === slug(name));
  if (part === undefined) {
    return null;
  }
  const [title, ...lines] = part.split('\n');
  return { title, lines: lines.filter((line) => line !== '---') };
}

function inline(words) {
  const nodes = [];
  let from = 0;
  for (const match of words.matchAll(INLINE)) {
    const [all, code, label, target, strong, emphasis] = match;
    nodes.push(words.slice(from, match.index));
    from = match.index + all.length;
    if (code !== undefined) {
      nodes.push(h('code', { text: code.replaceAll('\\|', '|') }));
    } else if (target?.startsWith('#')) {
      const open = () => openRunbook(target.slice(1));
      nodes.push(h('button', { type: 'button', class: 'link', text: label, on: { click: open } }));
    } else if (label !== undefined) {
      nodes.push(`${label} (docs/${target})`);
    } else {
      nodes.push(strong === undefined ? h('em', { text: emphasis }) : h('strong', { text: strong }));
    }
  }
  return [...nodes, words.slice(from)];
}

function row(line, tag) {
  const cells = line.replace(/^\||\|$/g, '').split(/(?<!\\)\|/);
  return h('tr', {}, ...cells.map((cell) => h(tag, {}, ...inline(cell.trim()))));
}

function table(lines) {
  const [head, , ...rows] = lines;
  return h(
    'table',
    { class: 'runbook-table' },
    h('thead', {}, row(head, 'th')),
    h('tbody', {}, ...rows.map((line) => row(line, 'td'))),
  );
}

/** Lines of a section as elements: tables, lists, code and paragraphs, with blank lines between. */
function blocks(lines) {
  return lines
    .join('\n')
    .split(/\n{2,}/)
    .map((block) => block.trim())
    .filter((block) => block !== '')
    .map((block) => {
      if (block.startsWith('|')) {
        return table(block.split('\n'));
      }
      const item = /^(?:- |\d+\. )/m;
      if (item.test(block.slice(0, 4))) {
        const items = block.split(/^(?:- |\d+\. )/m).filter((each) => each !== '');
        const tag = block.startsWith('- ') ? 'ul' : 'ol';
        return h(tag, {}, ...items.map((each) => h('li', {}, ...inline(each.replaceAll('\n', ' ')))));
      }
      return h('p', {}, ...inline(block.replaceAll('\n', ' ')));
    });
}

/** Opens a section in the dialog. */
export async function openRunbook(name) {
  const dialog = byId('runbook-dialog');
  const body = byId('runbook-text');
  setText(byId('runbook-title'), name);
  if (!dialog.open) {
    dialog.showModal();
  }
  try {
    if (text === null) {
      const answer = await fetch('/ui/runbook.md');
      if (!answer.ok) {
        throw new Error(`status ${answer.status}`);
      }
      text = await answer.text();
    }
    const found = section(text, name);
    if (found === null) {
      throw new Error('there is no such section');
    }
    setText(byId('runbook-title'), found.title);
    body.replaceChildren(...blocks(found.lines));
    dialog.scrollTop = 0;
  } catch (error) {
    body.replaceChildren(h('p', { text: `Cannot be read (${error.message}). See docs/runbook.md.` }));
  }
}
