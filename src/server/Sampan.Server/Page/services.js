// Shows what the packages for .NET programs store in the cluster: instances, configuration, jobs, sagas and alarms.

import { clock, list, number } from './text.js';
import { element, find, setText } from './elements.js';
import { showAlarms } from './alarms.js';
import { read, readNames, root, row, rowsMax, showTable, time, tryRow } from './records.js';
import { showSagas } from './sagas.js';
import { showTenants } from './tenants.js';
import { act } from './users.js';

const releasesMax = 10;

async function showInstances() {
  const [running, disabled] = await Promise.all([read(`${root}services/`), read(`${root}disabled/`)]);
  const isDisabled = new Set(disabled.items.map(one => one.name));
  showTable('instance', running.items.map(({ name, value }) => tryRow(name, () => {
    const [service, instance = '–'] = name.split('/');
    const state = `${value.state ?? 'ready'}${isDisabled.has(name) ? ', disabled' : ''}`;
    return row(instance, service, state, value.zone ?? '–', value.version ?? '–');
  })));
  return running.count;
}

async function showDocuments() {
  const names = await readNames(`${root}config/`);
  showTable('document', await Promise.all(names.map(async name => {
    const { items } = await read(`${root}config/${name}/current`);
    return tryRow(name, () => documentOf(name, items[0]?.value ?? {}));
  })));
  return names.length;
}

function documentOf(name, { release, rollout, author, time: changed }) {
  const labels = Object.entries(rollout?.labels ?? {}).map(([label, value]) => `${label}=${value}`);
  const opener = element('button', { type: 'button', className: 'key', ariaExpanded: 'false' }, name);
  const shown = row(opener, release ?? '–',
    rollout ? `release ${rollout.release}: ${list([...labels, `${rollout.percent} %`])}` : '–',
    `${time(changed)}${author ? ` by ${author}` : ''}`);
  shown.cells[1].className = 'number';
  opener.onclick = () => act(find('services-note'), async () => {
    if (opener.ariaExpanded === 'true') {
      shown.nextSibling.remove();
    } else {
      shown.after(element('tr', { className: 'value' }, element('td', { colSpan: 4 }, await historyOf(name))));
    }

    opener.ariaExpanded = `${opener.ariaExpanded !== 'true'}`;
  });
  return shown;
}

async function historyOf(name) {
  const { items } = await read(
    `${root}config/${name}/releases/`, { limit: releasesMax, sort_order: 'DESCEND', sort_target: 'MOD' });
  return element('ul', {}, ...items.map(({ name: release, value }) => element('li', {},
    `Release ${release}, ${time(value.time)}${value.author ? ` by ${value.author}` : ''}`
      + `${value.note ? `: ${value.note}` : ''}`,
    element('pre', { tabIndex: 0, ariaLabel: `Values of release ${release}` },
      value.changes ? `sampan config get ${name} --release ${release}`
        : Object.entries(value.values ?? {}).map(([key, text]) => `${key}=${hide(text ?? '')}`).join('\n')))));
}

function hide(text) {
  return `${text}`.startsWith('jwe:{') ? '(secret)' : text;
}

async function showJobs() {
  const rows = [];
  let count = 0;
  for (const scheduler of await readNames(`${root}jobs/`)) {
    const triggers = await read(`${root}jobs/${scheduler}/triggers/`);
    count += triggers.count;
    rows.push(...triggers.items.map(({ name, value: { status, trigger } }) => tryRow(name, () => row(
      name.split('/').map(decodeURIComponent).join('.'), decodeURIComponent(scheduler), status ?? '–',
      time(trigger?.NextFireTimeUtc), time(trigger?.PreviousFireTimeUtc)))));
  }

  showTable('job', rows.slice(0, rowsMax));
  return count;
}

// A user can have the right to read only some of the tables.
const allowed = part => part.catch(error => {
  if (!/permission denied/.test(error.message)) {
    throw error;
  }

  return null;
});

async function showServices() {
  const parts = [showInstances(), showDocuments(), showTenants(), showJobs(), showSagas(), showAlarms()];
  const counts = await Promise.all(parts.map(allowed));
  if (counts.every(count => count === null)) {
    await parts[0];
  }

  const names = ['instance', 'document', 'tenant', 'trigger', 'saga', 'alarm'];
  const texts = counts.map((count, at) => `${number(count ?? 0)} ${names[at]}${count === 1 ? '' : 's'}`)
    .filter((_, at) => counts[at] !== null);
  const hidden = names.filter((_, at) => counts[at] === null).map(name => `${name}s`);
  setText(find('services-note'), `${list(texts)}`
    + `${Math.max(...counts) > rowsMax ? `; each table shows at most ${rowsMax}` : ''}, read at ${clock(Date.now())}.`
    + `${hidden.length > 0 ? ` This user may not read all ${list(hidden)}.` : ''}`);
}

find('services-show').onclick = () => act(find('services-note'), showServices);
