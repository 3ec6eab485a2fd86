// Lists sagas, shows one as a timeline, and repairs it.

import { addressWith } from './address.js';
import { h } from './elements.js';
import { page } from './members.js';
import { total } from './metrics.js';
import {
  badge, banner, button, choice, code, empty, facts, field, filters, heading, json, link, more, note, panel, section,
  table, time,
} from './parts.js';
import { ask, change, confirm } from './requests.js';
import { number, plural, seconds } from './text.js';

const levels = {
  succeeded: 'good', undone: 'warn', undoing: 'warn', running: 'busy', waiting: 'busy', failing: 'bad',
  unreadable: 'bad',
};
const states = ['open', 'failing', 'running', 'waiting', 'undoing', 'succeeded', 'undone'];

// The search for older sagas of one address.
let older = {};

export const sagaTable = rows => table([
  ['ID', saga => link(saga.id, ['sagas', saga.name, saga.id]), 'name'],
  ['Saga', saga => [link(saga.name, ['sagas'], { name: saga.name }), more(saga.tenant && `for ${saga.tenant}`)]],
  ['State', saga => [badge(saga.state, levels[saga.state]), more(saga.step && `at ${saga.step}`)]],
  ['Error or reason', saga => h('span', { class: 'short' }, saga.problem ?? ''), 'wide'],
  ['Time', saga => time(saga.at), 'end'],
], rows, saga => `${saga.name}/${saga.id}`);

export const showSagas = ([name, id], query) => id ? showSaga(name, id) : showList({ name, ...query });

// The member searches for half a second. If that finds nothing, the search continues beside the view, which then gets
// the result with its next refresh.
async function search(conditions) {
  const first = await ask('sagas/list', conditions);
  if (first.rows.length > 0 || !first.next) {
    return first;
  }

  const key = JSON.stringify([page.token, location.hash]);
  if (older.key !== key) {
    older = { key };
  }

  const state = older;
  state.running ??= searchOlder(conditions, first, state).finally(() => {
    state.running = null;
  });
  return state.found ?? { rows: [], isSearching: true };
}

async function searchOlder(conditions, first, state) {
  const { hash } = location;
  let found = first;
  try {
    while (found.rows.length === 0 && found.next && location.hash === hash) {
      found = await ask('sagas/list', { ...conditions, before: found.next });
    }
  } catch {
    // The link to older sagas continues where the search has failed.
  }

  state.found = found;
}

function describeEmpty({ isSearching, next }) {
  if (isSearching) {
    return 'Searching older sagas …';
  }

  return next ? 'None of the sagas that were searched so far matches.' : 'No saga matches.';
}

async function showList({ name, state, tenant, id, before }) {
  const [found, counts] = await Promise.all([
    search({ name, state, tenant, id, before }),

    // A user can have the permission for only one name.
    ask('sagas/count').catch(() => ask('sagas/count', { name })),
  ]);
  if (counts.rows.length === 0) {
    return [heading('Sagas'), panel('Sagas', empty(
      'Sagas appear here when an application starts one with the package ', code('Sampan.Sagas'), '.'))];
  }

  const selected = counts.rows.filter(row => !name || row.name === name);
  const [open, finished] = [total(selected, row => row.open), total(selected, row => row.finished)];
  return [
    heading('Sagas', { beside: note(`${number(open)} open, and ${number(finished)} finished recently`) }),
    panel('Sagas',
      filters('sagas', [
        choice('Name', 'name', name, counts.rows.map(row => row.name)), choice('State', 'state', state, states),
        field('ID begins with', 'id', id), field('Tenant', 'tenant', tenant),
      ], ['before']),
      found.rows.length > 0
        ? h('div', { class: 'moving' }, sagaTable(found.rows))
        : empty(describeEmpty(found)),
      (before || found.next) && h('nav', { class: 'pages', 'aria-label': 'Pages of sagas' },
        before && h('a', { href: addressWith({ before: '' }), 'data-key': 'newest' }, 'Newest'),
        found.next && h('a', { href: addressWith({ before: found.next }), 'data-key': 'older' }, 'Older'))),
  ];
}

async function showSaga(name, id) {
  const saga = await ask('sagas/show', { name, id });
  const { request, operator } = saga;
  return [
    heading(id, {
      parents: [link('Sagas', ['sagas']), link(name, ['sagas'], { name })],
      beside: badge(saga.state, levels[saga.state]),
      actions: actionsOf(saga),
    }),
    saga.state === 'failing' && banner('bad', `${saga.step} needs attention.`, saga.problem),
    request && banner('busy', 'A request waits for an instance of the application.', describe(request)),
    operator?.isRefused && banner('warn', 'The last request was refused, because the saga could not follow it.',
      describe(operator)),
    h('div', { class: 'columns' },
      section('Steps', saga.timeline.length > 0
        ? h('ol', { class: 'timeline' }, saga.timeline.map(showEntry))
        : empty('The steps of this saga were not recorded.')),
      h('div', {},
        section('Details', facts([
          ['Started', saga.started && time(saga.started)],
          ['Ended', !saga.isOpen && time(saga.at)],
          ['Undone because', saga.state !== 'failing' && saga.problem],
          ['Tenant', saga.tenant && link(saga.tenant, ['tenants'], { q: saga.tenant })],
          ['Instance', saga.isOpen && (saga.owner ?? 'none')],
          ['Last request', operator && describe(operator)],
          ['UUID', saga.uuid && code(saga.uuid)],
        ])),
        section('Input', saga.input === null
          ? empty('The input of a finished saga is kept only until the history of the keys is compacted.')
          : json(saga.input, 'Input')))),
  ];
}

const describe = ({ action, call, by, at, reason }) =>
  [`${action} ${call} by ${by}, `, time(at), reason && `: ${reason}`];

function showEntry({ name, kind, text, ms, failures, error, by, result }) {
  const isOver = ms !== undefined;
  const parts = [
    by ? `${text}, by ${by}` : text,
    failures > 0 && `${isOver ? 'after' : 'with at least'} ${plural(failures, 'failed attempt')}`,
  ];
  return h('li', { class: kind },
    h('b', {}, name), isOver && h('span', { class: 'note' }, `at ${seconds(Math.max(0, ms) / 1000)}`),
    h('p', {}, parts.filter(Boolean).join(' ')),
    error && h('p', { class: kind === 'done' || kind === 'undone' ? 'note' : 'error' }, error),
    result && json(result, `Result of ${name}`));
}

const reason = required => field('Reason, which is stored with the saga', 'reason', '', { required });

// The member lists the actions that the saga allows now.
function actionsOf(saga) {
  const { name, id, seen, step, waitsFor } = saga;
  const repair = (action, question) => () => confirm({
    ...question, run: values => change('sagas/repair', { ...values, action, name, id, seen }),
  });
  const signal = question => () => confirm({
    ...question, run: values => change('sagas/signal', { ...values, name, id, seen, step: waitsFor }),
  });
  const all = {
    retry: button('Retry', repair('retry', {
      title: `Retry ${step}`, text: 'The call is made again now. It takes effect at most once.', verb: 'Retry',
    }), { kind: 'primary' }),
    undo: button('Undo', repair('undo', {
      title: `Undo ${name} ${id}?`,
      text: 'The saga stops, and undoes every step that may have run.',
      fields: reason(false), verb: 'Undo the saga', isDangerous: true,
    })),
    refuse: button('Refuse', repair('refuse', {
      title: `Did ${step} have no effect?`,
      text: 'The step counts as refused, and only the earlier steps are undone. Check the data of its service first: '
        + 'if the step has taken effect, that effect stays.',
      fields: reason(true), verb: 'Refuse the step', isDangerous: true,
    })),
    resolve: button('Resolve', repair('resolve', {
      title: `Was ${step} done by hand?`,
      text: 'It counts as done without a further call, and the saga continues.',
      fields: [reason(true), saga.needsResult && field('Result of the step, as JSON', 'result', '',
        { required: true })],
      verb: 'Resolve the step', isDangerous: true,
    })),
  };
  return [
    waitsFor && button('Send signal', signal({
      title: `Send the signal for ${waitsFor}?`, text: 'The saga continues with its next step.', verb: 'Send signal',
    }), { kind: 'primary' }),
    waitsFor && button('Refuse signal', signal({
      title: `Refuse ${waitsFor}?`, text: 'The saga undoes its earlier steps.',
      fields: field('Reason, which is stored with the saga', 'refusal', '', { required: true, pattern: '.*\\S.*' }),
      verb: 'Refuse signal', isDangerous: true,
    })),
    saga.actions.filter(action => !waitsFor || action === 'undo' || saga.state === 'failing').map(one => all[one]),
  ];
}
