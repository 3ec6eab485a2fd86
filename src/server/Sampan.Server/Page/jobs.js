// Shows jobs with their triggers and past runs. It runs and repeats jobs, and pauses and resumes triggers.

import { h } from './elements.js';
import {
  badge, button, buttons, code, heading, link, more, pagedTable, pageFields, panel, section, table, time,
} from './parts.js';
import { ask, change, confirm } from './requests.js';
import { list, seconds } from './text.js';

const levels = { normal: 'good', paused: 'warn', blocked: 'busy', executing: 'busy', error: 'bad' };

const outcomeOf = ({ outcome }) => badge(outcome, outcome === 'succeeded' ? 'good' : 'bad');

const run = (scheduler, job) => confirm({
  title: `Run ${job} now?`,
  text: 'The job runs once, in addition to its schedule. It does not get the data of its triggers.',
  fields: h('label', {}, 'Data for this run, one NAME=VALUE on each line (optional)',
    h('textarea', { name: 'data', rows: 3, spellcheck: 'false' })),
  verb: 'Run',
  run: values => change('jobs/run', { ...values, scheduler, job }),
});

const repeatButton = (scheduler, job, trigger) => button('Repeat', () => confirm({
  title: `Repeat ${job} now?`,
  text: `The job runs once, with the data and the tenant that the trigger ${trigger} has now.`,
  verb: 'Repeat',
  run: () => change('jobs/repeat', { scheduler, trigger }),
}), { label: `Repeat ${trigger}` });

const hasFailed = (past, { trigger }) => Boolean(past) && past.trigger === trigger && past.outcome !== 'succeeded';

function pauseButton({ scheduler, trigger, state }) {
  const isPaused = state === 'paused';
  const verb = isPaused ? 'Resume' : 'Pause';
  return trigger && button(verb, () => confirm({
    title: `${verb} ${trigger}?`,
    text: isPaused
      ? 'The trigger starts its job again. Its rule for misfires decides whether it makes up for missed times.'
      : 'The trigger starts no jobs until you resume it. A running job continues.',
    verb,
    isDangerous: !isPaused,
    run: () => change(isPaused ? 'jobs/resume' : 'jobs/pause', { scheduler, trigger }),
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
          hasFailed(one.lastRun, one) && repeatButton(one.scheduler, one.job, one.trigger),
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
    triggers.length > 0 && section('Triggers', table([
      ['Trigger', one => one.trigger], ['State', stateOf], ['Next', one => time(one.state !== 'paused' && one.next)],
      ['Actions', pauseButton],
    ], triggers, one => one.trigger)),
    section('Past runs', pagedTable(runs, {
      label: 'runs',
      columns: [
        ['Started', one => time(one.started)],
        ['Outcome', outcomeOf],
        ['Duration', one => one.milliseconds === null ? '–' : seconds(one.milliseconds / 1000)],
        ['Instance', one => [one.instance, more(one.trigger)]],
        ['Error', one => one.error, 'wide'],
        ['Actions', past => triggers.some(one => hasFailed(past, one)) && repeatButton(scheduler, job, past.trigger)],
      ],
      keyOf: one => `${one.started} ${one.instance}`,
      ifEmpty: 'No run of this job is recorded.',
    })),
  ];
}
