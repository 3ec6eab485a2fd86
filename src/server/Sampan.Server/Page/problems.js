// Shows the cluster's list of problems, and which members this browser cannot reach.

import { clock, list } from './text.js';
import { get, isDown, isWell, page } from './members.js';

const levels = { critical: 'bad', warning: 'warn', note: 'note' };

// The page describes these itself, because it also knows what the browser reaches.
const ofAbsent = ['no_majority', 'member_down', 'member_not_started'];

const ofMessages = ['messages_damaged'];

let listed = [];
let isBusy = false;

const quorumOf = voters => Math.floor(voters / 2) + 1;

// Returns the problems, the worst ones first. Each has a sentence, and what to do.
export function findProblems() {
  const members = [...page.members.values()];
  const wells = members.filter(isWell);
  if (wells.length === 0) {
    return [page.answeredAt === 0
      ? { level: 'bad', text: 'The console cannot read the state of the cluster.', advice: page.failure ?? '' }
      : {
        level: 'bad',
        text: `No member answers since ${clock(page.answeredAt)}. The console shows what was known then.`,
        advice: 'Check the network between this computer and the cluster, then whether the servers run.',
      }];
  }

  // Without a leader, that is the cause of all other problems.
  const absent = findAbsent(members, wells);
  const problems = wells.some(member => member.now.hasLeader) ? [...listed, ...absent] : [...absent, ...listed];
  const order = ['bad', 'warn', 'note'];
  return problems.sort((one, other) => order.indexOf(one.level) - order.indexOf(other.level));
}

function findAbsent(members, wells) {
  const voters = members.filter(member => !member.isLearner);
  const absent = members.filter(member => !isWell(member));
  const down = absent.filter(isDown);
  const names = list(down.map(member => member.name));
  const up = voters.length - down.filter(member => !member.isLearner).length;
  const problems = absent.filter(member => !isDown(member)).map(member => ({
    level: 'note',
    text: `${member.name} works, but this browser cannot read it.`,
    advice: member.reason || `The other members reach it. Check the way from this computer to ${list(member.urls)}.`,
  }));
  if (!wells.some(member => member.now.hasLeader)) {
    const told = wells.find(member => member.now.health?.includes(': '));
    problems.push({
      level: 'bad',
      text: 'The cluster has no leader: it accepts no writes.',
      advice: up < quorumOf(voters.length)
        ? `It needs ${quorumOf(voters.length)} of ${voters.length} members. Start ${names}.`
        : told ? `${told.name} reports: ${told.now.health.slice(told.now.health.indexOf(': ') + 2)}`
        : 'An election usually takes a second or two. If this stays, read the logs of the members.',
    });
  } else if (down.length > 0) {
    const spare = up - quorumOf(voters.length);
    const subject = listed.some(problem => problem.isOfRegions) ? 'The API of etcd' : 'The cluster';
    problems.push({
      level: spare > 0 ? 'warn' : 'bad',
      text: `${names} ${down.length > 1 ? 'do' : 'does'} not answer, and no other member reaches `
        + `${down.length > 1 ? 'them' : 'it'}.`,
      advice: `Start ${down.length > 1 ? 'them' : 'it'}; the log says why ${down.length > 1 ? 'they' : 'it'} ended. `
        + `${subject} works with ${up} of ${voters.length} members, and `
        + (spare > 0 ? `can lose ${spare} more.` : 'stops if it loses one more.')
        + ` After a lost disk: sampan member replace ${down[0].name}.`,
    });
  }

  return problems;
}

// Asks one member for the list. A member with a leader sees the majority of the cluster. Only a member that this
// browser asks directly gets the user, and can show the names of topics.
export async function pollProblems() {
  const wells = [...page.members.values()].filter(isWell).sort((a, b) => a.isRelayed - b.isRelayed);
  const url = (wells.find(member => member.now.hasLeader) ?? wells[0])?.url ?? location.origin;
  if (isBusy) {
    return;
  }

  isBusy = true;
  try {
    const headers = page.token ? { Authorization: page.token } : {};
    const { problems, parts = [] } = JSON.parse(await get(`${url}/problems`, headers));
    const survives = Math.min(...parts.map(part => part.survives));
    page.margin = parts.length === 0 || parts.some(part => part.writes !== 'accepted') ? ''
      : survives === 0 ? 'One more failure can stop writes.'
      : `All parts survive ${survives} more ${survives === 1 ? 'failure' : 'failures'}.`;
    listed = problems.filter(({ code, consequence }) => !ofAbsent.includes(code) && !consequence)
      .map(({ code, severity, text, advice }) => ({
        level: levels[severity], text, advice, isOfRegions: code === 'unavailable',
        place: ofMessages.includes(code) ? 'messages' : 'cluster',
      }));
  } catch {
    page.margin = '';
    listed = [{ level: 'note', text: `The list of problems cannot be read from ${url}.`, advice: '' }];
  }

  isBusy = false;
}
