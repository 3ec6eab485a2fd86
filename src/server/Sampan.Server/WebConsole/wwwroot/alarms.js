// Shows, acknowledges and ends alarms.

import { addressFrom } from './address.js';
import { confirm } from './dialog.js';
import { h } from './elements.js';
import { pagedTable, pageFields } from './pager.js';
import { actionColumn, badge, banner, button, field, heading, link, more, panel, table } from './parts.js';
import { ask } from './requests.js';
import { number, plural } from './text.js';

/** @import { View } from './view.js' */

/** @type {(name: string, alarm: AlarmActions) => void} */
const acknowledge = (name, { revision }) => confirm({
  title: `Acknowledge ${name}`,
  text: 'The receivers get no reminders of this alarm for 24 hours.',
  fields: field('What are you doing about it?', 'note'),
  verb: 'Acknowledge',
}, 'alarms/acknowledge', { name, revision });

/** @type {(name: string, alarm: AlarmActions) => void} */
const end = (name, { revision, count }) => confirm({
  title: `End ${name}?`,
  text: `That removes ${plural(count, 'cause')}, and tells the receivers that the alarm is over. It repairs nothing.`,
  verb: 'End the alarm',
  isDangerous: true,
}, 'alarms/end', { name, revision });

/** @type {(name: string, alarm: AlarmActions) => Content} */
const actionsOf = (name, alarm) => [
  alarm.mayAcknowledge && button('Acknowledge', () => acknowledge(name, alarm), { label: `Acknowledge ${name}` }),
  alarm.mayEnd && button('End', () => end(name, alarm), { label: `End ${name}` }),
];

/** @param {{ by: string, note: string }} acknowledgement */
const describe = ({ by, note }) => note ? `${by}: ${note}` : by;

/** @param {Cause} cause */
const showCause = ({ text, remedy, link: address }) =>
  h('p', {}, text, remedy && [h('br'), h('a', { href: addressFrom(address) }, remedy)]);

/**
 * @param {Alarm[]} rows
 * @returns {Column<Alarm>[]}
 */
const columnsOf = rows => [
  ['Alarm', alarm => h('a', { href: addressFrom(alarm.link) }, alarm.name)],
  ['Causes', ({ name, count, causes }) => [
    causes.map(showCause),
    count > causes.length && link(`${number(count - causes.length)} more`, ['alarms', name]),
  ], 'wide'],
  ['State', ({ acknowledgement }) => acknowledgement
    ? [badge('acknowledged', 'warn'), more(describe(acknowledgement))]
    : badge('active', 'bad')],
  ...actionColumn(rows, alarm => alarm.mayAcknowledge || alarm.mayEnd, alarm => actionsOf(alarm.name, alarm)),
];

/** @param {Page<Alarm>} page */
export const alarmTable = ({ rows, total = 0 }) => [
  table(columnsOf(rows), rows, alarm => alarm.name),
  total > rows.length && h('p', {}, link(`All ${number(total)} alarms`, ['alarms'])),
];

/** @param {View} view */
export async function showAlarms({ parts: [name] }) {
  const parents = [link('Overview', [])];
  if (!name) {
    const alarms = await ask('alarms/list', pageFields());
    return [
      heading('Alarms', { parents }),
      panel('Alarms', pagedTable(alarms, {
        label: 'alarms', columns: columnsOf(alarms.rows), keyOf: alarm => alarm.name, ifEmpty: 'There are no alarms.',
      })),
    ];
  }

  const alarm = await ask('alarms/show', { ...pageFields(), name });
  return [
    heading(name, { parents, actions: alarm.count > 0 && actionsOf(name, alarm) }),
    alarm.acknowledgement && banner('warn', 'The alarm is acknowledged.', describe(alarm.acknowledgement)),
    panel('Causes', pagedTable(alarm, {
      label: 'causes',
      columns: [['Cause', cause => h('a', { href: addressFrom(cause.link) }, cause.name)], ['Text', showCause, 'wide']],
      keyOf: cause => cause.name,
      ifEmpty: 'This alarm is not active.',
    })),
  ];
}
