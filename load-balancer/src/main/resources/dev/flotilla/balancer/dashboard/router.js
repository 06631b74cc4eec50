// The pages and their addresses. All are parts of one document, so the stream and the charts last.

import { percentDecoded, percentEncoded } from './bytes.js';
import { byId, setAttr, setText } from './dom.js';

const PAGES = {
  overview: { title: 'Overview', about: '' },
  load: { title: 'Load', about: 'The client operations at all balancers in the last ten seconds.' },
  slow: { title: 'Slow operations', about: 'Where their time went, for all balancers and protocols.' },
  groups: { title: 'Groups', about: 'Each group keeps its share of the keys on several nodes.' },
  nodes: { title: 'Nodes', about: 'The health of each node, with the worst first.' },
  backups: { title: 'Backups', about: 'How recent a state each target can restore.' },
  events: { title: 'Events', about: 'What this balancer has seen happen to the cluster.' },
  keys: { title: 'Keys', about: 'The keys of HTTP, Java and Redis clients.' },
  sizes: { title: 'Sizes', about: 'The bytes of names, values and elements in one replica, before compression.' },
  etcd: { title: 'etcd', about: "The keys, leases and locks of etcd's clients." },
  access: { title: 'Access', about: 'Who may do what.' },
  api: { title: 'API', about: 'Every HTTP route of this balancer.' },
};

let onShow = null;
let shown = null;

/** The page at a path, or null. Pure. */
function pageAt(path) {
  const name = { '/': 'overview', '/ui/index.html': 'overview', '/ui/api.html': 'api' }[path] ?? path.replace(/^\/ui\//, '');
  return Object.hasOwn(PAGES, name) ? name : null;
}

/** The address of a page. Parameters are bytes, because a key need not be text. Pure. */
export function address(page, parameters = {}) {
  const query = Object.entries(parameters)
    .filter(([, bytes]) => bytes !== null && bytes.length > 0)
    .map(([name, bytes]) => `${name}=${percentEncoded(bytes)}`);
  return `${page === 'overview' ? '/' : `/ui/${page}`}${query.length === 0 ? '' : `?${query.join('&')}`}`;
}

/** A parameter of the present address, as bytes; empty if it is absent. */
export function parameter(name) {
  const pair = location.search.slice(1).split('&').find((each) => each.startsWith(`${name}=`));
  return percentDecoded(pair?.slice(name.length + 1) ?? '');
}

export function currentPage() {
  return shown;
}

export function go(url) {
  if (url !== location.pathname + location.search + location.hash) {
    history.pushState(null, '', url);
  }
  draw();
}

/** Makes the address name what the page shows already. */
export function correctAddress(url) {
  if (url !== location.pathname + location.search) {
    history.replaceState(history.state, '', url);
  }
}

function draw() {
  const page = pageAt(location.pathname) ?? 'overview';
  const before = shown;
  shown = page;
  if (page !== before) {
    document.documentElement.dataset.page = page;
    for (const part of document.querySelectorAll('[data-pages]')) {
      part.toggleAttribute('data-shown', part.dataset.pages.split(' ').includes(page));
    }
    for (const link of document.querySelectorAll('[data-link]')) {
      setAttr(link, 'aria-current', link.dataset.link === page ? 'page' : null);
    }
    setText(byId('page-title'), PAGES[page].title);
    setText(byId('page-about'), PAGES[page].about);
    if (before !== null) {
      window.scrollTo(0, 0);
      byId('page-title').focus({ preventScroll: true });
    }
  }
  onShow(page, page !== before);
}

function follow(event) {
  const link = event.target.closest('a[href^="/"]');
  const isPlain = event.button === 0 && !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);
  if (link !== null && isPlain && pageAt(link.pathname) !== null) {
    event.preventDefault();
    go(link.getAttribute('href'));
  }
}

/** @param listener called with the page and whether it was entered, after each change of the address */
export function startRouter(listener) {
  onShow = listener;
  document.addEventListener('click', follow);
  window.addEventListener('popstate', draw);
  draw();
}
