// Shows consumer groups, and resets their offsets.

import { confirm, prompt } from './dialog.js';
import { pagedTable, pageFields } from './pager.js';
import { banner, button, code, facts, field, heading, known, link, section } from './parts.js';
import { ask } from './requests.js';
import { session } from './session.js';
import { number, plural, seconds } from './text.js';
import { dateAndClock, withZone, zoneName } from './times.js';

/** @param {string} name */
export const topicLink = name => link(name, ['messages', 'topics', name]);

export const onlyPermitted = () => session.user && ` The list has only those that the user ${session.user} may see.`;

/** @type {(answer: Page<ConsumerGroup>, prefix?: string) => Content} */
export const groupTable = (answer, prefix) => pagedTable(answer, {
  label: 'groups',
  prefix,
  columns: [
    ['Consumer group', one => link(one.name, ['messages', 'groups', one.name, one.topic])],
    ['Topic', one => topicLink(one.topic)],
    ['Consumers', one => number(one.members), 'end'],
    ['Lag', one => known(one.lag, number), 'end'],
  ],
  keyOf: one => `${one.name} ${one.topic}`,
  ifEmpty: [
    'Consumer groups appear here when a handler of ', code('Sampan.Messages'), ' or a Kafka client reads.',
    onlyPermitted(),
  ],
});

/** @type {(group: string, topic: string) => Promise<Content>} */
export async function showGroup(group, topic) {
  const answer = await ask('groups/show', { ...pageFields(), group, topic });
  return [
    heading(group, {
      parents: [link('Messages', ['messages']), topicLink(topic)],
      actions: answer.mayReset && button('Reset', () => planReset(group, topic)),
    }),
    section('Partitions', pagedTable(answer, {
      label: 'partitions',
      columns: [
        ['Partition', one => one.number],
        ['Consumer', one => one.consumer],
        ['Lag', one => number(one.lag), 'end'],
        ['Oldest waiting message', one => one.lag === 0 ? '–' : known(one.ageSeconds, seconds), 'end'],
      ],
      keyOf: one => one.number,
      ifEmpty: 'The topic has no partitions.',
    })),
  ];
}

/** @type {(group: string, topic: string) => void} */
const planReset = (group, topic) => prompt({
  title: `Reset ${group} in ${topic}`,
  text: `Stop the consumers of the group first. Times are in ${zoneName()}.`,
  fields: field('Continue at', 'to', '',
    { placeholder: `2h, ${dateAndClock(Date.now())}, earliest or latest`, required: true }),
  verb: 'Preview',
  hasRoot: false,
}, async ({ to }) => {
  const plan = await ask('groups/reset-plan', { group, topic, to: withZone(to) });
  return () => reset(group, topic, plan);
});

/** @type {(group: string, topic: string, plan: Views['groups/reset-plan']) => void} */
const reset = (group, topic, { time, skipped, repeated, members, offsets, revision }) => confirm({
  title: `Reset ${group} in ${topic}?`,
  text: `The group will skip ${plural(skipped, 'message')}, and repeat ${plural(repeated, 'message')}.`,
  details: [
    facts([['Continues at', time && `${dateAndClock(time)} in ${zoneName()}`]]),
    members > 0 && banner('warn', `The group still has ${plural(members, 'consumer')}, so the reset will be refused.`),
  ],
  verb: 'Reset',
  isDangerous: true,
  hasRoot: false,
}, 'groups/reset', { group, topic, offsets, revision });
