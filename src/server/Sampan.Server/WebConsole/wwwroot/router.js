// Shows the view that the address names, and says how current it is.

import { addressOf, readAddress } from './address.js';
import { showAlarms } from './alarms.js';
import { showCluster } from './cluster.js';
import { showConfiguration } from './configuration.js';
import { memberUrl } from './connection.js';
import { closeDialog } from './dialog.js';
import { find, h, update } from './elements.js';
import { explain, kindOf } from './errors.js';
import { showJobs } from './jobs.js';
import { showKeys } from './keys.js';
import { showLimits } from './limits.js';
import { showMessages } from './messages.js';
import { showOverview } from './overview.js';
import { banner, empty, heading, link, note } from './parts.js';
import { Reading } from './reading.js';
import { endReads, readScope, skipped } from './requests.js';
import { showSagas } from './sagas.js';
import { showServices, showTenants } from './services.js';
import { findState } from './state.js';
import { clock } from './times.js';
import { askForUser } from './users.js';
import { View } from './view.js';
import { describeWait } from './waits.js';

/**
 * @typedef {object} Section
 * @property {string} path
 * @property {string} name
 * @property {(view: View) => Promise<Content>} show
 * @property {boolean} [showsState] Whether it waits for no request, and shows how current each of its parts is.
 */

/** @type {Section[]} */
const sections = [
  { path: '', name: 'Overview', show: showOverview, showsState: true },
  { path: 'sagas', name: 'Sagas', show: showSagas },
  { path: 'messages', name: 'Messages', show: showMessages },
  { path: 'configuration', name: 'Configuration', show: showConfiguration },
  { path: 'services', name: 'Services', show: showServices },
  { path: 'jobs', name: 'Jobs', show: showJobs },
  { path: 'limits', name: 'Limits and locks', show: showLimits },
  { path: 'tenants', name: 'Tenants', show: showTenants },
  { path: 'keys', name: 'Keys', show: showKeys },
  { path: 'cluster', name: 'Cluster', show: showCluster, showsState: true },
];

/** @type {Section} */
const alarms = { path: 'alarms', name: 'Alarms', show: showAlarms };

/** @type {Section} */
const unknown = {
  path: '?',
  name: 'Not found',
  show: async () => [heading('Not found'), empty('The console has nothing at this address.')],
};

/** @typedef {{ section: string | undefined, field: string | null }} Place Where the user was working. */

/** What the page shows for one user at one address. */
class Visit {
  scope = readScope();
  path = JSON.stringify(readAddress().parts);
  section = [...sections, alarms].find(one => one.path === (readAddress().parts[0] ?? '')) ?? unknown;
  view = new View();
  reading = new Reading(() => this.#read(), {
    pauseMs: this.section.showsState ? 0 : 2000,
    onResult: () => this.#draw(),
  });

  #place;
  #isDrawn = false;

  /** @param {Visit | null} before */
  constructor(before) {
    this.#place = before?.path === this.path ? findPlace() : null;
    this.#isDrawn = before === null;
    endReads();
    closeDialog();
    delete find('view').dataset.address;
    find('view').replaceChildren(heading(this.section.name));
    update(find('failure'));
    update(find('sections'), sections.map(one =>
      h('a', { href: addressOf([one.path]), 'aria-current': one === this.section && 'page' }, one.name)));
  }

  #read() {
    skipped.clear();
    return this.section.show(this.view);
  }

  #draw() {
    if (this.scope !== readScope() || this !== current) {
      return;
    }

    // After a refusal, nothing of the view stays. After another error, it stays and is marked as outdated.
    const { value, error } = this.reading;
    if (error === null) {
      update(find('view'), value, [...skipped].map(warning => note(`Warning: ${warning}.`)));
    } else if (value === undefined) {
      find('view').replaceChildren(heading(this.section.name));
    }

    showFailure(error);
    this.#settle();
    if (!this.#isDrawn && find('sign-in').hidden) {
      focus(this.#place);
    }

    this.#isDrawn = true;
  }

  /** Says why the answer is late, unless the view shows an error already. */
  showWait() {
    if (this.reading.error !== null) {
      return;
    }

    const wait = describeWait(this.reading, findState(), memberUrl());
    update(find('failure'), wait && banner(wait.level, wait.text));
    if (wait) {
      this.#settle();
    }
  }

  // The view has its content, or says why it has none.
  #settle() {
    showAge();
    find('view').dataset.address = location.hash;
  }
}

/** @type {Visit | null} */
let current = null;

function currentVisit() {
  if (current?.scope !== readScope()) {
    current = new Visit(current);
  }

  return current;
}

/** @returns {Place} */
const findPlace = () => ({
  section: document.activeElement?.closest('section')?.dataset.key,
  field: document.activeElement?.getAttribute('name') ?? null,
});

/**
 * Returns to the top of the list whose page or filter has changed, or else to the top of the view.
 * @param {Place | null} place
 */
function focus(place) {
  const list = [...find('view').querySelectorAll('section')].find(one => one.dataset.key === place?.section);
  const field = place?.field && list?.querySelector(`[name="${place.field}"]`);
  const target = field instanceof HTMLElement ? field : list ?? find('view').querySelector('h1');
  scrollTo(0, 0);
  target?.focus({ preventScroll: true });
  if (list && list.getBoundingClientRect().top > innerHeight / 2) {
    list.scrollIntoView();
  }
}

/** @param {unknown} error */
function showFailure(error) {
  const kind = kindOf(error);
  const level = kind === 'needsUser' || kind === 'missing' ? 'plain' : 'bad';
  update(find('failure'), error !== null
    && banner(level, explain(error), kind === 'denied' && link('What may I read?', ['keys', 'readable'])));
  if (kind === 'needsUser') {
    askForUser();
  }
}

function showAge() {
  const { reading, section } = currentVisit();
  const isLoading = reading.value === undefined && reading.error === null;
  const hasAge = reading.value !== undefined && !section.showsState;
  find('age').className = reading.isOutdated ? 'error' : 'note';
  update(find('age'),
    isLoading && 'Loading …',
    hasAge && `${reading.isOutdated ? 'Outdated: this is the state of' : 'Read at'} ${clock(reading.readAt)}`);
}

/** Whether the view shows the state of the cluster itself. */
export const showsState = () => currentVisit().section.showsState === true;

/** Reads the view if that is due, and clears it if the user or the address has changed. */
export function pollView() {
  const visit = currentVisit();
  const { reading, section } = visit;

  // A list of new things does not move under the pointer.
  if (section.showsState || find('view').querySelector('.moving tbody:hover') === null) {
    reading.poll();
  }

  visit.showWait();
  showAge();
}

/** Reads the whole view again now. */
export function refreshView() {
  const { view, reading } = currentVisit();
  view.forget();
  reading.refresh();
}
