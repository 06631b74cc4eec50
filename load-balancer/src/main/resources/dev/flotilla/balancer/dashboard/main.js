// Wires the parts: the stream feeds the state, the views draw it once per frame at most.

import { AccessView } from './access.js';
import { Actions } from './actions.js';
import { AdviceView } from './advice.js';
import { ApiView } from './api.js';
import { BackupsView } from './backups.js';
import { textOf, utf8 } from './bytes.js';
import { ChartsView } from './charts.js';
import { toast } from './dialogs.js';
import { byId } from './dom.js';
import { FeedView } from './feed.js';
import { GroupsView } from './groups.js';
import { HeaderView } from './header.js';
import { describe, send } from './http.js';
import { KeyList } from './keylist.js';
import { KeyEditor } from './keys.js';
import { KeyspaceView } from './keyspace.js';
import { loadPage } from './load.js';
import { LocateView } from './locate.js';
import { NodesView } from './nodes.js';
import { drawOverview } from './overview.js';
import { PlacementView } from './placement.js';
import { drawQuotas } from './quotas.js';
import { address, correctAddress, currentPage, go, parameter, startRouter } from './router.js';
import { hasLevel, session, showLogIn, startSession } from './session.js';
import { SharesView } from './shares.js';
import { startShortcuts } from './shortcuts.js';
import { drawBalancers } from './balancers.js';
import { drawLimits } from './limits.js';
import { drawSites } from './sites.js';
import { SizesView } from './sizes.js';
import { slowPage } from './slow.js';
import { State } from './state.js';
import { Stream } from './stream.js';
import { startTheme } from './theme.js';

const state = new State();
const header = new HeaderView();
const feed = new FeedView();
const advice = new AdviceView();
const shares = new SharesView();
const nodes = new NodesView();
const placement = new PlacementView();
const backups = new BackupsView();

let charts = null;
const nextTheme = startTheme(byId('theme-toggle'), () => charts?.repaint());
charts = new ChartsView(state);

const isLive = () => stream.status().state === 'live';
const actions = new Actions(state, isLive);
const groups = new GroupsView({
  stepDown: (group) => actions.stepDown(group),
  fault: (action, node) => actions.fault(action, node),
});
const keys = new KeyList();
const editor = new KeyEditor({
  written: () => keys.reload(),
  shows: (key) => {
    if (currentPage() === 'keys') {
      keys.select(key);
      correctAddress(address('keys', { prefix: parameter('prefix'), key }));
    }
  },
});
const sizes = new SizesView();
const keyspace = new KeyspaceView();
const reports = new Map([['load', loadPage()], ['slow', slowPage()]]);
const access = new AccessView();
const api = new ApiView();
const locate = new LocateView((key) => go(address('keys', { key: utf8(key) })));

/** The group that the address names, until a snapshot has come to look it up in. */
let wantedGroup = null;

const faulty = new Set();

/** Draws one view. An exception in it must not stop the other views. */
function draw(name, part) {
  try {
    part();
  } catch (error) {
    if (!faulty.has(name)) {
      faulty.add(name);
      console.error(`${name} could not be drawn`, error);
    }
  }
}

function drawHeader() {
  draw('header', () => header.update(state.snapshot, stream.status(), Date.now()));
}

let scheduled = false;

/** Draws on the next animation frame. Hidden pages get no frames. */
function schedule() {
  if (!scheduled) {
    scheduled = true;
    requestAnimationFrame(() => {
      scheduled = false;
      drawAll();
    });
  }
}

function drawAll() {
  const { snapshot } = state;
  drawHeader();
  draw('feed', () => feed.update());
  if (snapshot !== null) {
    draw('cluster', () => header.describe(snapshot));
    draw('overview', () => drawOverview(snapshot));
    draw('advice', () => advice.update(snapshot));
    draw('shares', () => shares.update(snapshot));
    draw('groups', () => groups.update(state));
    if (wantedGroup !== null && !groups.reveal(wantedGroup)) {
      toast(`There is no group ${wantedGroup}.`, 'warn');
    }
    wantedGroup = null;
    draw('balancers', () => drawBalancers(snapshot));
    draw('limits', () => drawLimits(snapshot));
    draw('sites', () => drawSites(snapshot));
    draw('nodes', () => nodes.update(snapshot));
    draw('placement', () => placement.update(snapshot));
    draw('backups', () => backups.update(snapshot));
    draw('quotas', () => drawQuotas(snapshot));
    draw('locate', () => locate.update(state));
    draw('charts', () => charts.update(state));
  }
}

const stream = new Stream({
  url: '/api/events',
  onPast: (data) => state.acceptPast(data),
  onCluster: (data) => {
    state.accept(data);
    schedule();
  },
  onFeed: (data) => {
    feed.take(data);
    schedule();
  },
  onChange: drawHeader,
});

/** The list may have many links, so the keyboard follows the chosen key. */
function revealEditor() {
  if (byId('key-list').contains(document.activeElement)) {
    byId('key-form').focus({ preventScroll: true });
  }
  byId('key-input').scrollIntoView({ block: 'nearest' });
}

/** Pages read their data when they are entered, so a page that only watches the cluster reads no keys. */
function showPage(page, entered) {
  drawHeader();
  sizes.leave();
  reports.forEach((report) => report.leave());
  if (page !== 'keys') {
    keys.leave();
  }
  if (page === 'api') {
    api.show();
  } else if (session.level === 'anyone') {
    showLogIn();
  } else if (page === 'groups') {
    wantedGroup = textOf(parameter('group')) || null;
    schedule();
  }
  if (!hasLevel('user')) {
    return;
  }
  if (page === 'keys') {
    const key = parameter('key');
    keys.show(parameter('prefix'), key, entered);
    editor.open(key).then(() => key.length > 0 && revealEditor());
  } else if (reports.has(page) && hasLevel('observe')) {
    reports.get(page).enter();
  } else if (page === 'sizes') {
    sizes.enter(entered);
  } else if (page === 'etcd' && entered) {
    keyspace.enter();
  } else if (page === 'access' && entered) {
    access.enter();
  }
}

const help = byId('help-dialog');

function focusOn(page, id) {
  if (currentPage() !== page) {
    go(address(page));
  }
  const node = byId(id);
  node.focus();
  node.select?.();
}

startShortcuts(
  {
    '/': () => focusOn('groups', 'locate-input'),
    k: () => focusOn('keys', 'key-input'),
    p: () => focusOn('keys', 'prefix-input'),
    f: () => focusOn('groups', 'group-filter'),
    e: () => go(address('events')),
    o: () => go(address('overview')),
    t: nextTheme,
    '?': () => help.showModal(),
  },
  (number) => {
    const group = state.snapshot?.groups.find((g) => g.id === number);
    if (group === undefined) {
      toast(`There is no group ${number}.`, 'warn');
    } else {
      go(address('groups', { group: utf8(group.name) }));
    }
  },
);
byId('help-open').addEventListener('click', () => help.showModal());
setInterval(() => editor.tick(Date.now()), 1_000);

// A link cannot send the login's header.
byId('metrics-link').addEventListener('click', (event) => {
  if (session.user !== null) {
    event.preventDefault();
    send('GET', '/metrics').then(
      ({ body }) => location.assign(URL.createObjectURL(new Blob([body], { type: 'text/plain;charset=utf-8' }))),
      (failure) => toast(describe(failure), 'bad'),
    );
  }
});

// The reference of the API is open to everybody.
window.addEventListener('log-in-needed', () => session.level === 'anyone' && currentPage() !== 'api' && showLogIn());
startRouter(showPage);
await startSession(() => {
  if (!hasLevel('observe')) {
    stream.forbid();
  }
  editor.redraw();
  // The start page is for operators, so a developer starts at the keys.
  if (session.level === 'user' && currentPage() === 'overview') {
    correctAddress(address('keys'));
    go(address('keys'));
  } else {
    showPage(currentPage(), true);
  }
});
stream.start();
