// Shows, acknowledges and ends alarms.

import { addressFrom, readAddress } from './address.js';
import { h } from './elements.js';
import { page } from './members.js';
import {
  badge, banner, button, buttons, field, heading, link, more, pagedTable, pageFields, panel, table,
} from './parts.js';
import { ask, change, confirm } from './requests.js';
import { number } from './text.js';

let reading = null;

// The user and the root for which the cluster has refused the alarms. It logs each refusal, so this is not repeated.
let refused;

// The console says that there are no alarms only when it has read that.
async function readAlarms(viewer) {
  try {
    page.alarms = await ask('alarms/list');
  } catch ({ needsUser, isDenied }) {
    if (needsUser || isDenied) {
      refused = viewer;
      page.alarms = { rows: [], total: 0, needsUser,
        unknown: 'The alarms are unknown without a user who may read them.' };
    } else {
      page.alarms = { ...page.alarms, needsUser, unknown: 'The alarms cannot be read.' };
    }
  }

  reading = null;
}

export function pollAlarms() {
  const viewer = `${page.token} ${readAddress().query.root}`;
  return viewer === refused ? null : reading ??= readAlarms(viewer);
}

const acknowledge = name => confirm({
  title: `Acknowledge ${name}`,
  text: 'The receivers get no reminders of this alarm for 24 hours.',
  fields: field('What are you doing about it?', 'note'),
  verb: 'Acknowledge',
  run: values => change('alarms/acknowledge', { ...values, name }),
});

const end = name => confirm({
  title: `End ${name}?`,
  text: 'All causes of the alarm are removed, and the receivers are told that it is over. That repairs nothing.',
  verb: 'End the alarm',
  isDangerous: true,
  run: () => change('alarms/end', { name }),
});

const actionsOf = name => [
  button('Acknowledge', () => acknowledge(name), { label: `Acknowledge ${name}` }),
  button('End', () => end(name), { label: `End ${name}` }),
];

const describe = ({ by, note }) => `${by}${note ? `: ${note}` : ''}`;

const columns = [
  ['Alarm', alarm => h('a', { href: addressFrom(alarm.link) }, alarm.name)],
  ['Causes', ({ name, count, causes }) => [
    causes.map(cause => h('p', {}, cause.text)),
    count > causes.length && link(`${number(count - causes.length)} more`, ['alarms', name]),
  ], 'wide'],
  ['State', ({ acknowledgement }) => acknowledgement
    ? [badge('acknowledged', 'warn'), more(describe(acknowledgement))]
    : badge('active', 'bad')],
  ['Actions', alarm => buttons(actionsOf(alarm.name))],
];

export const alarmTable = ({ rows, total }) => [
  table(columns, rows, alarm => alarm.name),
  total > rows.length && h('p', {}, link(`All ${number(total)} alarms`, ['alarms'])),
];

export async function showAlarm([name]) {
  const parents = [link('Overview', [])];
  if (!name) {
    const alarms = await ask('alarms/list', pageFields());
    return [heading('Alarms', { parents }), panel('Alarms', pagedTable(alarms, {
      label: 'alarms', columns, keyOf: alarm => alarm.name, ifEmpty: 'There are no alarms.',
    }))];
  }

  const alarm = await ask('alarms/show', { ...pageFields(), name });
  return [
    heading(name, { parents, actions: alarm.total > 0 && actionsOf(name) }),
    alarm.acknowledgement && banner('warn', 'The alarm is acknowledged.', describe(alarm.acknowledgement)),
    panel('Causes', pagedTable(alarm, {
      label: 'causes',
      columns: [
        ['Cause', cause => h('a', { href: addressFrom(cause.link) }, cause.name)], ['Text', cause => cause.text,
          'wide'],
      ],
      keyOf: cause => cause.name,
      ifEmpty: 'This alarm is not active.',
    })),
  ];
}
