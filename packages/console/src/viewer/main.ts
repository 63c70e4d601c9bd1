import { type Address, addressNow } from './address.js';
import { ClusterState } from './cluster-state.js';
import { button, element, fill } from './dom.js';
import { GroupView } from './group-view.js';
import { GroupsView } from './groups-view.js';
import { LogView } from './log-view.js';
import { LogsView } from './logs-view.js';
import { NodeWatch } from './node-watch.js';
import { NodesView } from './nodes-view.js';
import { AccessError, Server } from './server.js';
import { TransactionsView } from './transactions-view.js';
import { pause, type View } from './view.js';

const retryMs = 3000;

const silence = element('p', { role: 'alert', class: 'problem' });
const watch = new NodeWatch((isResponding) => {
  fill(silence, isResponding ? '' : 'The node is not responding, so this page may be out of date.');
  document.body.classList.toggle('is-silent', !isResponding);
});
const server = new Server(watch);
const cluster = new ClusterState(server);
const place = element('main');
const problem = element('p', { role: 'alert', class: 'problem' });
/** What an action has done. */
const notice = element('p', { role: 'status', class: 'notice' });
const token = element('input', { type: 'password', 'aria-label': 'Token', placeholder: 'Token', autocomplete: 'off' });
const access = element(
  'form',
  {
    class: 'access',
    hidden: true,
    submit: (event) => {
      event.preventDefault();
      server.use(token.value.trim());
      token.value = '';
      access.hidden = true;
      start();
      watchCluster();
    },
  },
  element('p', {}, 'Create a token on the command line, and enter it here:'),
  element('p', {}, element('code', {}, "commitlog token create --log '*' --allow consume,produce,admin --ttl 8h")),
  element('div', { class: 'bar' }, token, element('button', { type: 'submit' }, 'Use token')),
);
let view: View | undefined;
let stop = new AbortController();
let stopCluster = new AbortController();

const onDone = (what: string, goTo?: string): void => {
  if (goTo !== undefined) {
    history.pushState(null, '', goTo);
    show();
  }
  fill(notice, what);
};

document.body.append(
  element(
    'header',
    {},
    element('strong', {}, 'Commitlog'),
    element(
      'nav',
      {},
      element('a', { href: '#/' }, 'Logs'),
      element('a', { href: '#/groups' }, 'Groups'),
      element('a', { href: '#/transactions' }, 'Transactions'),
      element('a', { href: '#/nodes' }, 'Nodes'),
    ),
    button('Token', { name: 'Enter a token', press: () => askForToken() }),
  ),
  element('div', { class: 'messages' }, silence, cluster.root, problem, notice),
  access,
  place,
);
addEventListener('hashchange', show);
addEventListener('keydown', (event) => {
  const isTyping = event.target instanceof HTMLInputElement || document.querySelector('dialog') !== null;
  if (event.key !== '/' || isTyping || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  place.querySelector<HTMLElement>('[data-search]')?.focus();
});
show();
watchCluster();

function viewOf(address: Address): View {
  const [what, name = ''] = address.path;
  const components = { server, onDone };
  if (what === 'nodes') return new NodesView(server);
  if (what === 'groups') return new GroupsView(address, server);
  if (what === 'group') return new GroupView(name, address, components);
  if (what === 'transactions') return new TransactionsView(address, components);
  if (what === 'log') return new LogView(name, address, components);
  return new LogsView(address, components);
}

/** Shows the view that the address names. */
function show(): void {
  // The buttons "Back" and "Forward" work while a dialog of the previous view is open.
  document.querySelector('dialog')?.close();
  const address = addressNow();
  view = viewOf(address);
  place.replaceChildren(view.root);
  document.title = `${view.root.querySelector('h1')!.textContent} · Commitlog`;
  const [what = ''] = address.path;
  const part = { log: '', group: 'groups' }[what] ?? what;
  for (const link of document.querySelectorAll('header nav a')) {
    link.setAttribute('aria-current', link.getAttribute('href') === `#/${part}` ? 'page' : 'false');
  }
  // That page says the same.
  cluster.root.hidden = what === 'nodes';
  notice.textContent = '';
  // The visitor may be allowed to see this view.
  access.hidden = true;
  start();
}

/** Lets the present view request its data, from now on with the present token. */
function start(): void {
  stop.abort();
  stop = new AbortController();
  problem.textContent = '';
  void run(view!, stop.signal);
}

/** Watches the cluster with the present token. */
function watchCluster(): void {
  stopCluster.abort();
  stopCluster = new AbortController();
  void cluster.run(stopCluster.signal);
}

/** Runs a view. After an error, it says so and tries again. */
async function run(current: View, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const fine = setTimeout(() => !signal.aborted && problem.replaceChildren(), retryMs);
    try {
      await current.run(signal);
    } catch (error) {
      clearTimeout(fine);
      if (signal.aborted) return;
      fill(problem, error instanceof Error ? error.message : String(error));
      if (error instanceof AccessError) return askForToken();
    }
    await pause(retryMs, signal);
  }
}

function askForToken(): void {
  access.hidden = false;
  token.focus();
}
