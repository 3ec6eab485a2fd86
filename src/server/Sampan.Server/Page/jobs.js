// Shows jobs with their triggers and past runs. It runs and repeats jobs, and pauses and resumes triggers.

import { h } from './elements.js';
import {
  badge, button, buttons, code, heading, link, more, pagedTable, pageFields, panel, section, table, time,
} from './parts.js';
import { ask, change, confirm } from './requests.js';
import { list, seconds } from './text.js';

const levels = { normal: 'good', paused: 'warn', blocked: 'busy', executing: 'busy', error: 'bad' };

const outcomeOf = ({ outcome }) => badge(outcome, outcome === 'succeeded' ? 'good' : 'bad');

const run = (scheduler, job, actionId = crypto.getRandomValues(new Uint8Array(16)).toHex()) => confirm({
  title: `Run ${job} now?`,
  text: 'The job runs once, in addition to its schedule. It does not get the data of its triggers.',
  fields: h('label', {}, 'Data for this run, one NAME=VALUE on each line (optional)',
    h('textarea', { name: 'data', rows: 3, spellcheck: 'false' })),
  verb: 'Run',
  run: values => change('jobs/run', { ...values, scheduler, job, actionId }),
});

const repeatButton = (scheduler, job, past) => past?.canRepeat && button('Repeat', () => confirm({
  title: `Repeat ${job} now?`,
  text: 'The job runs once, with the data and the tenant of the failed run.',
  verb: 'Repeat',
  run: () => change('jobs/repeat', { scheduler, job, run: past.id }),
}), { label: `Repeat ${past.trigger}` });

function pauseButton({ scheduler, trigger, state, revision }) {
  const isPaused = state === 'paused';
  const verb = isPaused ? 'Resume' : 'Pause';
  return trigger && button(verb, () => confirm({
    title: `${verb} ${trigger}?`,
    text: isPaused
      ? 'The trigger starts its job again. Its rule for misfires decides whether it makes up for missed times.'
      : 'The trigger starts no jobs until you resume it. A running job continues.',
    verb,
    isDangerous: !isPaused,
    run: () => change(isPaused ? 'jobs/resume' : 'jobs/pause', { scheduler, trigger, revision }),
  }), { label: `${verb} ${trigger}` });
}

const stateOf = ({ state, running, isUndeclared }) => [
  state ? badge(state, levels[state]) : '–',
  more(running.length > 0 && `runs on ${list(running)}`),
  more(isUndeclared && 'no running version declares it'),
];

export const showJobs = ([scheduler, job]) => job ? showJob(scheduler, job) : showList();

async function showList() {
  return [
    heading('Jobs'),
    panel('Jobs', pagedTable(await ask('jobs/list', pageFields()), {
      label: 'jobs',
      columns: [
        ['Job', one => [link(one.job, ['jobs', one.scheduler, one.job]), more(one.scheduler)]],
        ['Trigger', one => one.trigger ?? 'none'],
        ['State', stateOf],
        ['Next', one => time(one.state !== 'paused' && one.next)],
        ['Last run', ({ lastRun }) => lastRun ? [outcomeOf(lastRun), h('small', {}, time(lastRun.started))] : '–'],
        ['Actions', one => buttons(
          repeatButton(one.scheduler, one.job, one.lastRun),
          button('Run', () => run(one.scheduler, one.job), { label: `Run ${one.job}` }), pauseButton(one))],
      ],
      keyOf: one => `${one.scheduler} ${one.job} ${one.trigger}`,
      ifEmpty: ['Jobs appear here when an application schedules one with the package ', code('Sampan.Quartz'), '.'],
    })),
  ];
}

async function showJob(scheduler, job) {
  const { exists, triggers, runs } = await ask('jobs/show', { ...pageFields(), scheduler, job });
  return [
    heading(job, {
      parents: [link('Jobs', ['jobs']), link(scheduler, ['jobs'], { q: scheduler })],
      beside: !exists && badge('not scheduled'),
      actions: exists && button('Run', () => run(scheduler, job), { kind: 'primary' }),
    }),
    triggers.total > 0 && section('Triggers', table([
      ['Trigger', one => one.trigger], ['State', stateOf], ['Next', one => time(one.state !== 'paused' && one.next)],
      ['Actions', pauseButton],
    ], triggers.rows, one => one.trigger)),
    section('Past runs', pagedTable({ rows: runs, total: runs.length, skip: 0, size: runs.length }, {
      label: 'runs',
      columns: [
        ['Started', one => time(one.started)],
        ['Outcome', outcomeOf],
        ['Duration', one => one.milliseconds === null ? '–' : seconds(one.milliseconds / 1000)],
        ['Instance', one => [one.instance, more(one.trigger)]],
        ['Error', one => one.trace ?? one.error, 'wide'],
        ['Actions', past => repeatButton(scheduler, job, past)],
      ],
      keyOf: one => `${one.started} ${one.instance}`,
      ifEmpty: 'No run of this job is recorded.',
    })),
  ];
}
