// Finds what is wrong in the cluster, and says what to do.

import { clock, list, number, seconds } from './text.js';
import { growth, slowest } from './metrics.js';
import { historyMs, isDown, isWell, lagOf, page } from './members.js';
import { findQueueProblems } from './queue.js';

// Half of the default heartbeat interval is 50 ms. In a bucket up to 64 ms, syncs can be faster than that.
const slowSyncSeconds = 0.1;

const fullQuotaShare = 0.8;
const leaderChangesMax = 3;
const certificateDays = 14;
const quorumOf = voters => Math.floor(voters / 2) + 1;

// Returns the problems, the worst ones first. Each has a sentence, and what to do.
export function findProblems() {
  const members = [...page.members.values()];
  const wells = members.filter(isWell);
  if (wells.length === 0) {
    return [page.answeredAt === 0
      ? { level: 'bad', text: 'This page cannot read the state of the cluster.', advice: page.failure ?? '' }
      : {
        level: 'bad',
        text: `No member answers since ${clock(page.answeredAt)}. This page shows what was known then.`,
        advice: 'Check the network between this computer and the cluster, then whether the servers run.',
      }];
  }

  // Without a leader, that is the cause of all other problems.
  const absent = findAbsent(members, wells);
  const problems = [
    ...wells.some(member => member.now.hasLeader)
      ? [...page.regionProblems, ...absent]
      : [...absent, ...page.regionProblems],
    ...wells.flatMap(findOwn), ...findQueueProblems(wells), ...page.alarms.problems, ...findShared(wells)];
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
    const subject = page.regionProblems.some(problem => problem.isOfRegions) ? 'The API of etcd' : 'The cluster';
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

function adviceForSpace(now) {
  if (now.health.includes('memory')) {
    return 'Its process is short of memory. Delete keys and compact, or restart it with more memory.';
  }

  return now.isOverQuota
    ? 'The data exceeds its quota. Delete keys and compact, or restart the members with a larger '
      + '--quota-backend-bytes.'
    : 'Its disk is full. Free space on it; the server then continues by itself.';
}

function findOwn(member) {
  const { name, now } = member;
  const problems = [];
  const add = (level, text, advice) => problems.push({ level, text, advice });
  if (now.hasFailed) {
    add('bad', `${name} has stopped after an error.`, 'Its log has the reason. Restart it.');
  }

  if (now.health?.includes('NOSPACE')) {
    add('bad', `${name} has the alarm NOSPACE: writes are refused.`, adviceForSpace(now));
  }

  const isStuck = member.history.slice(-3).filter(one => one.health?.startsWith('QGET')).length === 3;
  if (isStuck) {
    add('bad', `${name} does not answer reads.`, `It reports: ${now.health}.`);
  }

  const behind = lagOf(member);
  if (behind > 0) {
    add('warn', `${name} is ${number(behind)} entries behind the leader.`,
      'If this number does not fall, check its disk and its network.');
  }

  if (now.damages > 0) {
    add('warn', `${name} found damaged files when it started.`, 'Its log names them. Check the disk.');
  }

  const end = Math.min(...now.certificateEnds);
  if (end * 1000 < Date.now() + certificateDays * 86_400_000) {
    add('warn', `A certificate of ${name} ends on ${new Date(end * 1000).toISOString().slice(0, 10)}.`,
      'Replace the file. No restart is needed.');
  }

  return problems;
}

function findShared(wells) {
  const problems = [];
  const fullest = wells.reduce((one, other) => share(other) > share(one) ? other : one);
  if (!fullest.now.isOverQuota && share(fullest) > fullQuotaShare) {
    problems.push({
      level: 'warn',
      text: `The data fills ${number(100 * share(fullest))} % of its quota. At 100 %, writes are refused.`,
      advice: 'Delete keys and compact, or restart the members with a larger --quota-backend-bytes.',
    });
  }

  const slow = wells.filter(member => slowest([member], 'syncs') > slowSyncSeconds);
  if (slow.length > 0) {
    problems.push({
      level: 'warn',
      text: `Slow ${slow.length > 1 ? 'disks' : 'disk'} at ${list(slow.map(member => member.name))}: syncs take up to `
        + `${seconds(slowest(slow, 'syncs'))}.`,
      advice: 'Writes wait for them. Find what else uses the disk, or use a faster one.',
    });
  }

  const changes = Math.max(...wells.map(member => growth(member, 'leaderChanges', historyMs)));
  if (changes >= leaderChangesMax) {
    problems.push({
      level: 'warn',
      text: `The leader changed ${changes} times within 5 minutes.`,
      advice: 'Slow disks, a slow network or busy processors cause this.',
    });
  }

  const versions = new Set(wells.map(member => member.now.version));
  if (versions.size > 1) {
    problems.push({
      level: 'note',
      text: `The members run different versions: ${list([...versions].sort())}.`,
      advice: 'During an upgrade this is normal.',
    });
  }

  return problems;
}

const share = member => member.now.size / member.now.quota;
