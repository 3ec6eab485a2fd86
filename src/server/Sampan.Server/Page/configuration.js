// Shows configuration documents and their releases. It promotes releases, and rolls them back.

import { addressOf } from './address.js';
import { changeTable, rolloutFields, showEditor } from './editor.js';
import { h } from './elements.js';
import {
  badge, banner, button, buttons, code, field, filters, heading, link, more, pagedTable, pageFields, panel, section,
    time,
} from './parts.js';
import { ask, attempt, change, confirm } from './requests.js';
import { number, plural } from './text.js';

const releaseLink = (document, release) => link(`Release ${release}`, ['configuration', document, release]);
const home = () => link('Configuration', ['configuration']);

export function showConfiguration([document, part], query) {
  if (!document) {
    return showList();
  }

  if (part === 'edit') {
    return showEditor(document);
  }

  return part ? showRelease(document, part, query) : showDocument(document);
}

async function showList() {
  const answer = await ask('config/list', pageFields());
  const create = () => confirm({
    title: 'New document',
    text: 'Its name is usually that of a service. The document exists when you have published its first release.',
    fields: field('Name, with a to z, 0 to 9 and hyphens', 'name', '', { required: true,
      pattern: '[a-z0-9\\-]{1,63}' }),
    verb: 'Open the editor',
    run: ({ name }) => {
      location.hash = addressOf(['configuration', name, 'edit']);
    },
  });
  return [
    heading('Configuration', { actions: button('New document', create) }),
    panel('Documents', pagedTable(answer, {
      label: 'documents',
      columns: [
        ['Document', one => link(one.name, ['configuration', one.name])],
        ['Main release', one => one.release > 0 ? releaseLink(one.name, one.release) : 'none'],
        ['Rollout', ({ name, rollout }) => rollout ? [releaseLink(name, rollout.release), more(rollout.text)] : '–'],
        ['Instances', one => [
          number(one.instances), ' ', one.rejections > 0 && badge(plural(one.rejections, 'rejection'), 'bad')]],
        ['Last change', one => [time(one.time), more(one.author)], 'end'],
      ],
      keyOf: one => one.name,
      ifEmpty: ['Documents appear here when an application uses the package ', code('Sampan.Configuration'), '.'],
    })),
  ];
}

const valueTable = answer => pagedTable(answer, {
  label: 'values',
  columns: [
    ['Name', one => code(one.name)],
    ['Value', one => h('span', { class: 'value' }, one.value.text ?? 'null'), 'wide'],
  ],
  keyOf: one => one.name,
  ifEmpty: 'There are no values.',
});

async function showDocument(document) {
  const [state, releases, instances] = await Promise.all([
    ask('config/show', { ...pageFields(), document }),
    ask('config/releases', { ...pageFields('release'), document }),
    ask('config/instances', { ...pageFields('instance'), document }),
  ]);
  const { rollout } = state;
  const usage = `${number(state.users)} of ${plural(state.instances, 'instance')} use it.`;
  return [
    heading(document, {
      parents: [home()],
      actions: !rollout && [
        h('a', { href: addressOf(['configuration', document, 'edit']), class: 'button primary' }, 'Edit'),
        state.canRollBack && button('Roll back', attempt(() => rollBack(document))),
      ],
    }),
    state.rejections > 0 && banner('bad', `The newest release is rejected by ${plural(state.rejections, 'instance')}.`,
      state.reason),
    rollout && banner('busy', [releaseLink(document, rollout.release), ` is being rolled out to ${rollout.text}.`],
      usage, buttons(
        button('Promote', () => promote(document, state), { kind: 'primary' }),
        button('Change the rollout', () => changeRollout(document, state)),
        button('Roll back', attempt(() => rollBack(document))))),
    !rollout && state.release > 0 && state.rejections === 0
      && banner('good', [releaseLink(document, state.release), ' is for all instances.'], usage),
    section('Values of the main release', valueTable(state.values)),
    h('div', { class: 'columns' },
      section('Releases', releaseTable(document, state, releases)),
      section('Instances', instanceTable(document, instances))),
  ];
}

const releaseTable = (document, state, answer) => pagedTable(answer, {
  label: 'releases',
  prefix: 'release',
  columns: [
    ['Release', one => [
      releaseLink(document, one.number), ' ', one.number === state.release && badge('main', 'good'),
      one.number === state.rollout?.release && badge('rollout', 'busy')]],
    ['Note', one => one.note],
    ['Published', one => [time(one.time), more(one.author)], 'end'],
  ],
  keyOf: one => one.number,
  ifEmpty: 'The document has no release yet.',
});

const instanceTable = (document, answer) => pagedTable(answer, {
  label: 'instances',
  prefix: 'instance',
  columns: [
    ['Instance', one => [link(one.name, ['services'], { q: one.service }), more(one.service)]],
    ['Uses', one => [
      one.release > 0 ? releaseLink(document, one.release) : 'no release', ' ',
      one.rejected && [badge(`rejects ${one.rejected}`, 'bad'), more(one.reason)]]],
  ],
  keyOf: one => `${one.service}/${one.name}`,
  ifEmpty: 'No running instance uses the document.',
});

async function showRelease(document, release, { from }) {
  const answer = await ask('config/release', { ...pageFields(), document, release, from });
  return [
    heading(`Release ${release}`, { parents: [home(), link(document, ['configuration', document])] }),
    section('Differences',
      filters('releases', field('Compared with release', 'from', `${answer.from}`, { inputmode: 'numeric' })),
      changeTable(answer.changes, `Release ${answer.from}`, `Release ${release}`)),
    section('All values', valueTable(answer.values)),
  ];
}

async function rollBack(document) {
  const { revision, target, changes, risk } = await ask('config/rollback-plan', { document });
  confirm({
    title: `Return ${document} to release ${target}?`,
    text: 'Running instances use its values immediately.',
    details: [risk && banner('warn', risk), changeTable(changes, 'Now', `Release ${target}`)],
    verb: 'Roll back',
    isDangerous: true,
    run: () => change('config/rollback', { document, revision }),
  });
}

const promote = (document, { revision, rollout, rejections }) => confirm({
  title: `Promote release ${rollout.release} of ${document}?`,
  text: 'It becomes the main release, and all instances use it immediately.',
  fields: rejections > 0 && h('label', { class: 'check' },
    h('input', { type: 'checkbox', name: 'force', required: true }), 'Promote it although instances have rejected it'),
  verb: 'Promote',
  run: values => change('config/promote', { ...values, document, revision }),
});

const changeRollout = (document, { revision, rollout }) => confirm({
  title: `Change the rollout of release ${rollout.release}`,
  text: 'A higher percentage only adds instances.',
  fields: rolloutFields(rollout),
  verb: 'Change the rollout',
  run: values => change('config/rollout', { ...values, document, revision }),
});
