// Shows the state of the cluster: problems, members, load and groups.

import { bytes, clock, number, rate, seconds } from './text.js';
import { element, fillRows, find, setText } from './elements.js';
import { growth, minuteMs, slowest, total } from './metrics.js';
import { findLeader, historyMs, isWell, lagOf, page } from './members.js';
import { findProblems } from './problems.js';

const oldMs = 10_000;
const rateMs = 10_000;
const linePoints = 60;

export function show() {
  page.answeredAt = Math.max(0, ...[...page.members.values()].map(member => member.now?.at ?? 0));
  const problems = findProblems();
  showProblems(problems);
  showAge();
  if (page.answeredAt > 0) {
    showMembers();
    showFigures();
    showGroups();
  }
}

function showProblems(problems) {
  const members = [...page.members.values()];
  const leader = findLeader();
  const serious = problems.filter(problem => problem.level !== 'note').length;
  const isLimited = problems.some(problem => problem.isOfRegions);
  const good = {
    level: 'good',
    text: isLimited ? 'The keys of etcd\'s API can be read and written.'
      : problems.length > 0 ? 'The cluster accepts reads and writes.'
      : members.length === 1 ? 'The only member works.'
      : `All ${members.length} members work.`,
    advice: [page.margin, leader && `${leader.name} leads.`, page.alarms.sentence].filter(Boolean).join(' '),
  };
  const shown = problems.some(problem => problem.level === 'bad') ? problems
    : serious > 0 ? [...problems, good]
    : [good, ...problems];
  const target = find('problems');
  const key = JSON.stringify(shown);
  if (target.dataset.shown !== key) {
    target.dataset.shown = key;
    target.replaceChildren(...shown.map(one => element(
      'li', { className: `problem ${one.level}` }, element('strong', {}, one.text), one.advice)));
  }

  const calm = page.alarms.areUnknown ? 'Alarms unknown' : 'OK';
  document.title = serious > 0 ? `${serious} problem${serious > 1 ? 's' : ''} – Sampan` : `${calm} – Sampan`;
}

function showAge() {
  const age = Date.now() - page.answeredAt;
  const isOld = age > oldMs;
  find('age').className = isOld ? 'old' : '';
  setText(find('age'), page.answeredAt === 0 ? 'Not read yet'
    : isOld ? `Data of ${clock(page.answeredAt)}, ${seconds(age / 1000)} old`
    : `Read at ${clock(page.answeredAt)}`);
}

const limitOf = time => time === null ? '–' : `${time < Infinity ? '≤ ' : ''}${seconds(time)}`;

function showMembers() {
  fillRows(find('member-rows'), [...page.members.values()].map(member => {
    const { name, now, urls } = member;
    const address = [name, `${urls[0] ?? 'no address'}${member.id === page.home ? ' (serves this page)' : ''}`];
    if (!isWell(member)) {
      return [address, now ? ['no answer', `since ${clock(now.at)}`] : 'no answer', '–', '–', '–', '–'];
    }

    const lag = lagOf(member);
    const sync = slowest([member], 'syncs');
    return [
      address,
      now.isLeader ? 'leader' : member.isLearner ? 'learner' : 'follower',
      now.isLeader || !findLeader() ? '–' : lag > 0 ? `${number(lag)} entries` : 'up to date',
      limitOf(sync),
      bytes(now.memory),
      `${seconds(Date.now() / 1000 - now.startedAt)} ago`,
    ];
  }));
}

function showFigures() {
  const wells = [...page.members.values()].filter(isWell);
  if (wells.length === 0) {
    return;
  }

  const newest = wells.reduce((one, other) => other.now.revision > one.now.revision ? other : one).now;
  const [writes, reads] = [ratesOf(wells, 'writes'), ratesOf(wells, 'reads')];
  const figures = [
    ['Writes', `${rate(writes.at(-1))} /s`, `in 5 min up to ${rate(Math.max(...writes))}`, writes],
    ['Reads', `${rate(reads.at(-1))} /s`, `in 5 min up to ${rate(Math.max(...reads))}`, reads],
    ['Failed requests', number(total(wells, member => growth(member, 'failures', minuteMs))), 'in the last minute'],
    ['Data', bytes(newest.size), newest.quota > 2 ** 60
      ? 'no quota'
      : `${number(100 * newest.size / newest.quota, 1)} % of ${bytes(newest.quota)}`],
    ['Leases', number(newest.leases), ''],
    [
      'Watchers',
      number(total(wells, member => member.now.watchers)),
      `${number(total(wells, member => member.now.slowWatchers))} wait for events`,
    ],
  ];
  if (newest.times.size > 0) {
    figures.push(['Answer time', limitOf(slowest(wells, 'times')), '99 % in the last minute']);
  }

  const target = find('figures');
  figures.forEach(([name, value, more, rates], at) => {
    const figure = target.children[at] ?? target.appendChild(element(
      'div', {}, element('dt', {}, name), element('dd', {}, element('b'), element('small'))));
    setText(figure.querySelector('b'), value);
    setText(figure.querySelector('small'), more);
    if (rates) {
      drawLine(figure.querySelector('dd'), rates);
    }
  });
}

// Returns the sums of a rate over the last five minutes.
function ratesOf(members, name) {
  return Array.from({ length: linePoints }, (_, at) => {
    const end = Date.now() - historyMs * (1 - (at + 1) / linePoints);
    return total(members, ({ history }) => {
      const last = history.findLast(one => one.at <= end);
      const first = history.findLast(one => one.at <= end - rateMs) ?? history[0];
      return last && last !== first ? (last[name] - first[name]) * 1000 / (last.at - first.at) : 0;
    });
  });
}

function drawLine(target, rates) {
  const space = 'http://www.w3.org/2000/svg';
  let line = target.querySelector('polyline');
  if (!line) {
    const drawing = document.createElementNS(space, 'svg');
    drawing.setAttribute('viewBox', `0 0 ${linePoints - 1} 20`);
    drawing.setAttribute('preserveAspectRatio', 'none');
    drawing.setAttribute('aria-hidden', 'true');
    line = drawing.appendChild(document.createElementNS(space, 'polyline'));
    target.insertBefore(drawing, target.querySelector('small'));
  }

  const highest = Math.max(...rates, 1);
  line.setAttribute('points', rates.map((value, at) => `${at},${19 - 18 * value / highest}`).join(' '));
}

function showGroups() {
  const leader = findLeader();
  const now = (leader ?? [...page.members.values()].filter(isWell)[0])?.now;
  if (now) {
    fillRows(find('group-rows'), [[
      ['1', 'keys and leases'], leader?.name ?? 'none', number(now.term), number(now.commit), number(now.logEntries),
      number(now.revision),
    ]]);
  }

  setText(find('version'), now ? `Sampan ${now.version}.` : '');
}
