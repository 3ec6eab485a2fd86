// Shows the view that the address names, and refreshes it.

import { addressOf, readAddress } from './address.js';
import { showAlarm } from './alarms.js';
import { showCluster } from './cluster.js';
import { showConfiguration } from './configuration.js';
import { find, h, update } from './elements.js';
import { showJobs } from './jobs.js';
import { showKeys } from './keys.js';
import { showLimits } from './limits.js';
import { page } from './members.js';
import { showMessages } from './messages.js';
import { showOverview } from './overview.js';
import { banner, empty, heading, note } from './parts.js';
import { explain, skipped } from './requests.js';
import { showSagas } from './sagas.js';
import { showServices, showTenants } from './services.js';
import { askForUser } from './users.js';

// A view gets the rest of the path and the parameters, and returns its elements.
const sections = [
  ['', 'Overview', showOverview],
  ['sagas', 'Sagas', showSagas],
  ['messages', 'Messages', showMessages],
  ['configuration', 'Configuration', showConfiguration],
  ['services', 'Services', showServices],
  ['jobs', 'Jobs', showJobs],
  ['limits', 'Limits and locks', showLimits],
  ['tenants', 'Tenants', showTenants],
  ['keys', 'Keys', showKeys],
  ['cluster', 'Cluster', showCluster],
];
const showUnknown = () => [heading('Not found'), empty('The console has nothing at this address.')];

// A slow view is refreshed less often, so that it takes at most a fifth of the member's time.
const restFactor = 4;

let shownPath = null;
let latest = 0;
let nextRefresh = 0;

function findView(name) {
  if (name === 'alarms') {
    return ['', 'Alarms', showAlarm];
  }

  return sections.find(([path]) => path === name) ?? [null, 'Not found', showUnknown];
}

// Shows the view now. An answer that arrives after that of a later request is dropped.
export async function show() {
  const { parts, query } = readAddress();
  const [current, name, showView] = findView(parts[0] ?? '');
  const { hash } = location;
  const [own, begun, path] = [++latest, performance.now(), JSON.stringify(parts)];
  update(find('sections'), sections.map(([target, text]) =>
    h('a', { href: addressOf([target]), 'aria-current': target === current && 'page' }, text)));
  nextRefresh = Infinity;
  skipped.clear();
  const { content, error } = await Promise.resolve(showView(parts.slice(1), query))
    .then(elements => ({ content: elements }), failure => ({ error: failure }));
  if (own !== latest) {
    return;
  }

  const isNew = path !== shownPath;
  if (isNew) {
    find('view').replaceChildren();
  }

  // After an error, the view keeps what it has shown, which can be an unfinished edit.
  if (content || isNew) {
    update(find('view'), content ?? heading(name), [...skipped].map(warning => note(`Warning: ${warning}.`)));
  }

  showFailure(error);
  if (isNew && shownPath !== null && find('sign-in').hidden) {
    find('view').querySelector('h1').focus();
    scrollTo(0, 0);
  }

  shownPath = path;
  find('view').dataset.address = hash;
  page.title = find('view').querySelector('h1').textContent;

  // The member logs each refusal, so a refused view waits for another user or address.
  const isRefused = error?.needsUser || error?.isDenied || error?.isMissing;
  nextRefresh = isRefused ? Infinity : performance.now() + restFactor * (performance.now() - begun);
}

function showFailure(error) {
  update(find('failure'), error && banner(error.needsUser || error.isMissing ? 'plain' : 'bad', explain(error)));
  if (error?.needsUser) {
    askForUser();
  }
}

// A list of new things does not move under the pointer, and a search is not repeated.
export function refresh() {
  const isHeld = find('view').querySelector('.moving tbody:hover, .still') !== null;
  if (performance.now() >= nextRefresh && !isHeld) {
    show();
  }
}
