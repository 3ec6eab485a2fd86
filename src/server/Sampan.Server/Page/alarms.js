// Shows, acknowledges and ends alarms.

import { list, number } from './text.js';
import { element, find, setText } from './elements.js';
import { readRange } from './keys.js';
import { page } from './members.js';
import {
  author, button, change, keyOf, lineOf, rangeOf, read, readNames, root, row, rowsMax, showTable,
} from './records.js';
import { act } from './users.js';

const acknowledgedSeconds = 24 * 60 * 60;
const textsMax = 3;
const namesMax = 5;
const isName = name => /^[\w.-]{1,128}$/.test(name);
let isBusy = false;
let shownVersion = null;

// The token with which the cluster refused the alarms. Each refusal is logged there, so it is not tried again.
let refusedToken;

export async function showAlarms() {
  const [names, { items }] = await Promise.all([readNames(`${root}alarms/`, isName), readAcknowledgements()]);
  const acknowledged = new Map(items
    .filter(({ value: { by, note = '' } }) => typeof by === 'string' && typeof note === 'string')
    .map(({ name, value: { by, note } }) => [name, `${by}${note ? `: ${note}` : ''}`]));
  const alarms = (await Promise.all(names.map(async name => {
    // A cause has a name.
    const prefix = `${root}alarms/${name}/`;
    const { items: causes, count } = await read(prefix, { key: keyOf(`${prefix}\0`), limit: textsMax });
    return { name, count, text: causes.map(cause => cause.text).join('; '), by: acknowledged.get(name) };
  }))).filter(alarm => alarm.count > 0);
  showTable('alarm', alarms.map(({ name, count, text, by }) => row(name, number(count), text, by ?? '–',
    element('span', {},
      button('Acknowledge', () => run(() => acknowledge(name))), ' ',
      button('End', () => run(() => change('kv/deleterange', rangeOf(`${root}alarms/${name}/`))))))));
  page.alarms = alarms.length === 0
    ? { problems: [], sentence: 'There are no alarms.' }
    : { problems: [problemOf(alarms)], sentence: '' };
  setText(find('alarms-note'), '');
  find('alarms-show').hidden = true;
  find('alarms').hidden = alarms.length === 0;
  return alarms.length;
}

// A user who may read only the alarms still sees them.
const readAcknowledgements = () => read(`${root}acknowledged/`).catch(error => orIfDenied(error, { items: [] }));

function orIfDenied(error, value) {
  if (!/permission denied/.test(error.message)) {
    throw error;
  }

  return value;
}

function problemOf(alarms) {
  const open = alarms.filter(alarm => alarm.by === undefined);
  const names = [...open, ...alarms.filter(alarm => alarm.by !== undefined)].map(alarm => alarm.name);
  const shown = names.length > namesMax ? [...names.slice(0, namesMax), 'others'] : names;
  const count = `${names.length === rowsMax ? 'At least ' : ''}${names.length}`;
  return {
    level: open.length > 0 ? 'bad' : 'warn',
    text: `${count} ${names.length === 1 ? 'alarm is' : 'alarms are'} active: ${list(shown)}.`,
    advice: open.length > 0 ? lineOf(open[0].text) : `${names.length === 1 ? 'It is' : 'All are'} acknowledged.`,
  };
}

// Returns a text that changes with each change of the keys below a prefix, without reading them.
async function readVersion(prefix) {
  const { count, kvs } = await readRange({
    ...rangeOf(prefix), limit: 1, keys_only: true, sort_order: 'DESCEND', sort_target: 'MOD',
  });
  return count ? `${count} ${kvs[0].mod_revision}` : '';
}

// Shows the alarms again if they have changed. The page says that there are none only when it has read that.
export async function pollAlarms() {
  if (isBusy || refusedToken === page.token) {
    return;
  }

  isBusy = true;
  const { token } = page;
  try {
    const causes = await readVersion(`${root}alarms/`);
    const version = causes
      && `${causes} ${await readVersion(`${root}acknowledged/`).catch(error => orIfDenied(error, ''))}`;
    if (version !== shownVersion) {
      await showAlarms();
      shownVersion = version;
    }
  } catch ({ message }) {
    shownVersion = null;
    const isRefused = /user name is empty|invalid auth token|permission denied/.test(message);
    page.alarms = isRefused
      ? { problems: [], areUnknown: true, sentence: 'The alarms are unknown without a user who may read them.' }
      : { ...page.alarms, areUnknown: true, sentence: 'The alarms cannot be read.' };
    if (isRefused) {
      refusedToken = token;
      showTable('alarm', []);
      find('alarms').hidden = false;
      find('alarms-show').hidden = false;
    }
  }

  isBusy = false;
}

const run = action => act(find('alarms-note'), async () => {
  await action();
  await showAlarms();
});

async function acknowledge(name) {
  const note = prompt(`No reminders of ${name} for 24 hours. What do you do about it?`);
  if (note !== null) {
    const { ID: lease } = await change('lease/grant', { TTL: acknowledgedSeconds });
    const value = JSON.stringify({ by: author(), note, at: new Date().toISOString() });
    await change('kv/put', { key: keyOf(`${root}acknowledged/${name}`), value: keyOf(value), lease });
  }
}

find('alarms-show').onclick = () => run(() => {
  refusedToken = undefined;
});
