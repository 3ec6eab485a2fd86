// Shows the regions: where the keys and the messages are, and what the cluster decided about them.

import { bytes, clock, list, number, seconds } from './text.js';
import { element, fillRows, find, setText } from './elements.js';
import { fromBase64, nameOf as showKey, textOf, toBase64 } from './keys.js';
import { call, isDown, isWell, page } from './members.js';
import { act } from './users.js';

const placementGroup = '4294967296';
const pageRegions = 1000;
const rowsMax = 50;
const decisionsMax = 10;
const colors = 8;
const keyCharacters = 60;
const dayMs = 86_400_000;
const lastKeyRegion = 2 ** 32; // Queue regions follow it (RegionNumber.cs).
let isBusy = false;
let needsUser = false;

const isQueue = region => region > lastKeyRegion;
const regionName = region => isQueue(region) ? `q${region - lastKeyRegion}` : `${region}`;

// Sends a query to the placement group (RequestFormat.cs). IDs have 64 bits, so they stay text.
async function query(name, values = {}) {
  const text = new TextEncoder().encode(`${name}${JSON.stringify(values)}`);
  const answer = await call('groups/read', {
    group: placementGroup, query: toBase64(Uint8Array.of(1, name.length, ...text)),
  });
  const json = textOf(fromBase64(answer.answer).slice(1));
  return JSON.parse(json.replace(/"(?:[^"\\]|\\.)*"|\d{16,}/g, part => part.startsWith('"') ? part : `"${part}"`));
}

async function readRegions() {
  const regions = [];
  while (true) {
    const next = await query('list-regions', { After: regions.at(-1)?.Region ?? 0, Count: pageRegions });
    regions.push(...next);
    if (next.length < pageRegions) {
      return regions;
    }
  }
}

async function showRegions() {
  const [regions, stores, decisions, pause, warnings] = await Promise.all([
    readRegions(), query('list-stores', { WithRemoved: true }), query('list-decisions', { Count: decisionsMax }),
    query('read-pause'), query('list-warnings')]);
  const known = stores.map(({ Report, IsDraining, IsRemoved }) => ({
    id: `${Report.Store}`, name: Report.Name, IsDraining, IsRemoved, problem: problemOf(Report.Store, IsRemoved),
  })).sort((one, other) => one.name.localeCompare(other.name, 'en', { numeric: true }));
  const members = known.filter(member => !member.IsRemoved);
  const storeOf = id => known.find(member => member.id === `${id}`) ?? { name: BigInt(id).toString(16), problem: '' };
  const nameOf = id => storeOf(id).name + storeOf(id).problem;
  const used = regions.filter(region => region.Report?.Keys)
    .map(region => ({ ...region.Report, goal: region.Goal, start: atob(region.Report.Keys.Start) }))
    .sort((one, other) => one.start < other.start ? -1 : 1)
    .concat(regions.filter(region => isQueue(region.Region) && region.Report)
      .map(region => ({ ...region.Report, goal: region.Goal })));
  const size = used.reduce((sum, region) => sum + (region.Bytes ?? 0), 0);
  const draining = members.filter(member => member.IsDraining).map(member => member.name);
  const lacking = used.filter(region => region.Voters.some(id => storeOf(id).problem)).length;
  needsUser = false;
  find('regions-show').hidden = true;
  setText(find('regions-note'), [
    `${number(used.length)} region${used.length === 1 ? '' : 's'} with ${bytes(size)}.`,
    ...lacking > 0 ? [`${number(lacking)} ${lacking === 1 ? 'lacks' : 'lack'} a copy.`] : [],
    ...draining.length > 0 ? [`${list(draining)} ${draining.length > 1 ? 'are' : 'is'} draining.`] : [],
    ...pause ? [`Only repairs until ${clock(pause)}.`] : [],
    ...warnings.map(warning => `Warning: ${warning}.`),
  ].join(' '));
  showBar(used, size, members, nameOf);
  showRows(used, nameOf);
  showDecisions(decisions);
}

function problemOf(store, isRemoved) {
  const member = [...page.members.values()].find(one => BigInt(`0x${one.id}`) === BigInt(store));
  return isRemoved ? ' (removed)' : member && isDown(member) ? ' (no answer)' : '';
}

function showBar(regions, size, members, nameOf) {
  const colorOf = id => `color-${members.findIndex(member => member.id === `${id}`) % colors}`;
  find('region-bar').replaceChildren(...regions.map(region => {
    const part = element('li', {
      className: `${colorOf(region.Leader)}${stateOf(region, nameOf) ? ' changing' : ''}`,
      title: `Region ${regionName(region.Region)}: ${keysOf(region)}, ${bytes(region.Bytes ?? 0)}, `
        + `${nameOf(region.Leader)} leads`,
    }, element('span', {}, nameOf(region.Leader)));
    part.style.flexGrow = Math.max(region.Bytes ?? 0, size / 500, 1);
    return part;
  }));
  find('region-members').replaceChildren(...members.map(({ id, name }) => {
    const led = regions.filter(region => `${region.Leader}` === id).length;
    const copies = regions.filter(region => [...region.Voters, ...region.Learners].some(one => `${one}` === id)).length;
    return element('li', {}, element('i', { className: colorOf(id) }), element('b', {}, name),
      ` leads ${number(led)}, has ${number(copies)}`);
  }));
}

function showRows(regions, nameOf) {
  const namesOf = ids => ids.map(nameOf).sort().join(' ');
  const isChanging = region => stateOf(region, nameOf) ? 1 : 0;
  const shown = regions.length <= rowsMax ? regions : [...regions].sort((one, other) =>
    isChanging(other) - isChanging(one) || (other.Bytes ?? 0) - (one.Bytes ?? 0)).slice(0, rowsMax);
  setText(find('regions-more'), regions.length <= rowsMax ? ''
    : `${rowsMax} of ${number(regions.length)} regions: those that change, then the largest. `
      + '`sampan region list` shows all.');
  fillRows(find('region-rows'), shown.map(region => [
    regionName(region.Region),
    keysOf(region),
    bytes(region.Bytes ?? 0),
    nameOf(region.Leader),
    [namesOf(region.Voters), region.Learners.length > 0 ? `learners: ${namesOf(region.Learners)}` : ''],
    isQueue(region.Region) ? '–' : number(region.RequestsPerSecond ?? 0),
    stateOf(region, nameOf) || '–',
  ]));
}

function showDecisions(decisions) {
  find('decisions-table').hidden = decisions.length === 0;
  fillRows(find('decision-rows'), decisions.map(({ Time, Region, Text, Reason, EndTime, Failure }) => [
    Date.now() - new Date(Time) < dayMs ? clock(Time) : new Date(Time).toLocaleString('en-GB'),
    Region === 0 ? 'all' : regionName(Region),
    [Text, `because ${Reason}`],
    Failure ?? (EndTime ? `done after ${seconds((new Date(EndTime) - new Date(Time)) / 1000)}` : 'in progress'),
  ]));
}

// Keys can have 4 KiB.
function keyOf(key, other) {
  const text = key ? showKey(fromBase64(key)) : other;
  return text.length > keyCharacters ? `${text.slice(0, keyCharacters)}…` : text;
}

const keysOf = ({ Keys }) => Keys ? `${keyOf(Keys.Start, '(first)')} .. ${keyOf(Keys.End, '(last)')}` : '(messages)';

// The numbers are those of GoalKind.cs.
function stateOf({ goal, MoveTarget }, nameOf) {
  return !goal ? MoveTarget ? `moving keys to ${MoveTarget}` : ''
    : goal.Kind === 0 ? `moving to ${[...goal.Voters, ...goal.Learners].map(nameOf).sort().join(' ')}`
    : goal.Kind === 1 ? `${nameOf(goal.Leader)} will lead`
    : `${goal.Kind === 2 ? 'splitting' : 'merging'} into ${goal.Target}`;
}

const isAnyAboveZero = metric => [...page.members.values()].some(member => isWell(member) && member.now[metric] > 0);

// Reads the regions again, if there are any. Without the right user, a button asks for one.
export async function pollRegions() {
  // All copies can be on members that do not answer. Then the others have only warnings.
  const isUsed = isAnyAboveZero('regions') || isAnyAboveZero('regionWarnings');
  find('regions').hidden = !isUsed;
  find('regions-link').hidden = !isUsed;
  find('load-note').hidden = !isUsed;
  if (!isUsed || isBusy || needsUser) {
    return;
  }

  isBusy = true;
  try {
    await showRegions();
  } catch (error) {
    needsUser = /user name is empty|invalid auth token|permission denied/.test(error.message);
    find('regions-show').hidden = !needsUser;
    setText(find('regions-note'), needsUser ? 'Only users with the role root see them.' : error.message);
  }

  isBusy = false;
}

find('regions-show').onclick = () => act(find('regions-note'), showRegions);
