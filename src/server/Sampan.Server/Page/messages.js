// Shows topics, their messages and consumer groups. It retries and deletes dead letters, and resets groups.

import { addressOf } from './address.js';
import { h } from './elements.js';
import { call, page } from './members.js';
import {
  badge, banner, button, buttons, code, empty, facts, field, filters, heading, json, link, note, pagedTable, pageFields,
  panel, section, table, tabs, time,
} from './parts.js';
import { ask, confirm } from './requests.js';
import { bytes, counted, number, plural, seconds } from './text.js';

const shownMin = 20;
const searchRequestsMax = 5;
const errorHeader = 'sampan-error';

const askQueue = (method, request) => call(`page/queue/${method}`, request);
const known = (value, format) => value === null ? 'unknown' : format(value);
const onlyPermitted = () => page.user ? ` The list has only those that the user ${page.user} may see.` : '';
const topicLink = name => link(name, ['messages', 'topics', name]);
const parentsOf = (...rest) => [link('Messages', ['messages']), ...rest];

export function showMessages([kind, name, topic], query) {
  if (kind === 'topics' && name) {
    return showTopic(name, query);
  }

  return kind === 'groups' && topic ? showGroup(name, topic) : showLists(kind === 'groups');
}

async function showLists(isOfGroups) {
  const answer = await ask(isOfGroups ? 'groups/list' : 'topics/list', pageFields());
  const all = [['Topics', addressOf(['messages'])], ['Consumer groups', addressOf(['messages', 'groups'])]];
  return [
    heading('Messages'),
    tabs('Lists', all, all[isOfGroups ? 1 : 0][0]),
    panel('List', isOfGroups ? groupTable(answer, '') : pagedTable(answer, {
      label: 'topics',
      columns: [
        ['Topic', one => [topicLink(one.name), ' ', one.isDead && one.messages > 0 && badge('dead letters', 'bad')]],
        ['Partitions', one => number(one.partitions), 'end'],
        ['Messages', one => known(one.messages, number), 'end'],
        ['Size', one => known(one.bytes, bytes), 'end'],
      ],
      keyOf: one => one.name,
      ifEmpty: ['Topics appear here when an application uses ', code('Sampan.Messages'), ' or a Kafka client.',
        onlyPermitted()],
    })),
  ];
}

const groupTable = (answer, prefix) => pagedTable(answer, {
  label: 'groups',
  prefix,
  columns: [
    ['Consumer group', one => link(one.name, ['messages', 'groups', one.name, one.topic])],
    ['Topic', one => topicLink(one.topic)],
    ['Consumers', one => number(one.members), 'end'],
    ['Lag', one => known(one.lag, number), 'end'],
  ],
  keyOf: one => `${one.name} ${one.topic}`,
  ifEmpty: ['Consumer groups appear here when a handler of ', code('Sampan.Messages'), ' or a Kafka client reads.',
    onlyPermitted()],
});

// Each request searches for a short time. The user continues a longer search.
async function search(conditions, start) {
  const messages = [];
  let from = start;
  for (let sent = 0; sent < searchRequestsMax; sent++) {
    const answer = await askQueue('Find', { ...conditions, from });
    messages.push(...answer.messages ?? []);
    from = answer.next;
    if (!from || messages.length >= shownMin) {
      return { messages, next: from, unread: answer.unread };
    }
  }

  return { messages, next: from };
}

async function showTopic(topic, { key = '', id = '', since = '', partition, offset }) {
  const [{ rows: [summary] }, groups] = await Promise.all(
    [ask('topics/list', { topic }), ask('groups/list', { ...pageFields('group'), topic })]);
  if (!summary) {
    throw new Error(`There is no topic ${topic} that you may see.`);
  }

  // Dead letters are handled in their order.
  const newest = !summary.isDead && !key && !id && !since && !offset;
  const found = await search({ topic, key, id, since, newest }, offset && { partition, offset });
  const next = found.next && { key, id, since, partition: found.next.partition, offset: found.next.offset ?? '0' };
  const size = `${known(summary.messages, count => plural(count, 'message'))}, ${known(summary.bytes, bytes)}, `
    + plural(summary.partitions, 'partition');
  return [
    heading(topic, { parents: parentsOf(), beside: note(size) }),
    groups.total > 0 && section('Consumer groups', groupTable(groups, 'group')),
    section(summary.isDead ? 'Dead letters' : 'Messages',
      filters('messages', [
        field('Key', 'key', key), field('ID', 'id', id),
        field('Since', 'since', since, { placeholder: '2h or 2030-01-31' }),
      ], ['partition', 'offset']),
      newest && note('The newest messages come first. ',
        found.unread > 0 && `${plural(found.unread, 'further partition')} can have newer ones. `,
        button('Refresh', () => dispatchEvent(new Event('changed')))),
      h('ol', { class: summary.isDead && !key && !id ? 'messages' : 'messages still' },
        found.messages.map(message => showMessage(message, summary))),
      found.messages.length === 0 && empty(next ? 'No message so far matches.' : 'There are no such messages.'),
      next && h('nav', { class: 'pages', 'aria-label': 'Pages of messages' },
        link('Next', ['messages', 'topics', topic], next))),
  ];
}

// JSON omits the fields that are 0 or empty.
function showMessage({ id, partition = 0, offset, time: sent, key, value = '', headers = [] }, topic) {
  const error = topic.isDead && headers.findLast(header => header.name === errorHeader);
  return h('li', { 'data-key': `${partition}/${offset}` },
    facts([
      ['ID', id && link(id, ['messages', 'topics', topic.name], { id })],
      ['Key', key && code(key)],
      ['Time', sent && time(Number(sent))],
      ['Position', `partition ${partition}, offset ${counted(offset)}`],
    ]),
    error && banner('bad', 'The handler has failed.', error.value),
    json(value, `Value at offset ${offset ?? 0} of partition ${partition}`),
    headers.length > 0 && h('details', {}, h('summary', {}, plural(headers.length, 'header')),
      facts(headers.map(header => [header.name ?? '', code(header.value ?? '')]))),
    topic.isDead && id && buttons(
      button('Retry', () => removeLetter(topic.name, { id, partition, offset }, true),
        { label: `Retry ${id}`, kind: 'primary' }),
      button('Delete', () => removeLetter(topic.name, { id, partition, offset }, false), { label: `Delete ${id}` })));
}

const removeLetter = (topic, { id, partition, offset }, retry) => confirm({
  title: `${retry ? 'Retry' : 'Delete'} the dead letter ${id}?`,
  text: retry ? 'Its consumer group gets the message again.' : 'The message is never handled. That cannot be undone.',
  verb: retry ? 'Retry' : 'Delete',
  isDangerous: !retry,
  run: async () => {
    await askQueue('Remove', { topic, id, partition, offset, retry });
    return `${retry ? 'Retried' : 'Deleted'} ${id}.`;
  },
});

function describeAge({ lag = 0, age = 0 }) {
  if (age >= 0) {
    return seconds(age / 1000);
  }

  return lag > 0 ? 'unknown' : '–';
}

async function showGroup(group, topic) {
  const { partitions = [], count } = await askQueue('Describe', { group, topic });
  const reset = () => confirm({
    title: `Reset ${group} in ${topic}?`,
    text: 'The group repeats or skips messages. Stop its consumers first.',
    fields: field('Continue at', 'to', '', { placeholder: '2h, 2030-01-31T09:00Z, earliest or latest',
      required: true }),
    verb: 'Reset',
    isDangerous: true,
    run: async ({ to }) => {
      await askQueue('Reset', { group, topic, to });
      return `${group} continues at ${to} in ${topic}.`;
    },
  });
  return [
    heading(group, { parents: parentsOf(topicLink(topic)), actions: button('Reset', reset) }),
    section('Partitions',
      table([
        ['Partition', one => one.number ?? 0], ['Consumer', one => one.consumer],
        ['Lag', one => counted(one.lag), 'end'], ['Oldest waiting message', describeAge, 'end'],
      ], partitions, one => one.number ?? 0),
      count > partitions.length && note(`These ${partitions.length} of ${number(count)} have the highest lag.`)),
  ];
}
