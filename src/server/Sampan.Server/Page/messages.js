// Finds messages, retries and deletes dead letters, and shows and resets the partitions of a consumer group.

import { counted, number, seconds } from './text.js';
import { element, find, setText } from './elements.js';
import { call } from './members.js';
import { button, lineOf, row, showTable } from './records.js';
import { act } from './users.js';

const shownMin = 20;
const [messagesNote, partitionsNote] = [find('messages-note'), find('partitions-note')];
const ask = (method, request) => call(`page/queue/${method}`, request);
let lastSearch = 0;

function onSubmit(form, note, action) {
  find(form).onsubmit = event => {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(event.target));
    act(note, () => action(fields));
  };
}

// Each request searches for a short time. A new search ends the previous one.
async function search(conditions, start, prefix = '') {
  const [own, list, next] = [++lastSearch, find('messages'), find('messages-next')];
  let from = start;
  list.replaceChildren();
  next.hidden = true;
  do {
    setText(messagesNote, `Searching partition ${from?.partition ?? 0} at offset ${counted(from?.offset ?? 0)} …`);
    const answer = await ask('Find', { ...conditions, from });
    if (own !== lastSearch) {
      return;
    }

    list.append(...(answer.messages ?? []).map(message => itemOf(message, conditions)));
    from = answer.next;
  } while (from && list.children.length < shownMin);

  const count = list.children.length;
  setText(messagesNote, `${prefix}Found ${count}${start ? ' more' : ''} message${count === 1 ? '' : 's'}.`);
  next.hidden = !from;
  next.onclick = () => act(messagesNote, () => search(conditions, from));
}

function itemOf({ id, text }, conditions) {
  const remove = retry => act(messagesNote, async () => {
    await ask('Remove', { topic: conditions.topic, id, retry });
    await search(conditions, undefined, `${retry ? 'Retried' : 'Deleted'} ${lineOf(id)}. `);
  });
  const actions = element('p', {},
    button('Retry', () => remove(true)), ' ',
    button('Delete', () => confirm(`Delete the dead letter ${lineOf(id)} for good?`) && remove(false)));
  return element('li', {}, element('pre', { tabIndex: 0, ariaLabel: 'Message' }, text),
    id && conditions.topic.endsWith('.dead') ? actions : '');
}

async function showPartitions(chosen, prefix = '') {
  showTable('partition', []);
  find('reset-form').hidden = true;
  const { partitions, count } = await ask('Describe', chosen);

  // JSON omits the fields that are 0.
  showTable('partition', partitions.map(({ number: partition = 0, consumer, lag = 0, age = 0 }) =>
    row(partition, consumer, counted(lag), age >= 0 ? seconds(age / 1000) : lag > 0 ? 'unknown' : '–')));
  const place = lineOf(`${chosen.group} in ${chosen.topic}`);
  setText(partitionsNote, `${prefix}${place}: ${number(count)} partition${count === 1 ? '' : 's'}.`
    + (count > partitions.length ? ` The table has the ${partitions.length} with the highest lag.` : ''));
  find('reset-form').hidden = false;
  onSubmit('reset-form', partitionsNote, async ({ to }) => {
    if (confirm(`Reset ${place} to ${to}? The group then repeats or skips messages.`)) {
      await ask('Reset', { ...chosen, to });
      await showPartitions(chosen, 'Reset ');
    }
  });
}

onSubmit('messages-form', messagesNote, search);
onSubmit('partitions-form', partitionsNote, showPartitions);
