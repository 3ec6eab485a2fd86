// Shows jobs with their triggers and past runs. It runs and repeats jobs, and pauses and resumes triggers.

import { confirm } from './dialog.js';
import { h } from './elements.js';
import { pagedTable, pageFields } from './pager.js';
import {
  actionColumn, badge, button, code, empty, facts, heading, link, more, panel, section, table, time,
} from './parts.js';
import { ask } from './requests.js';
import { list, plural, seconds } from './text.js';
import { textViewer } from './viewer.js';

/** @import { View } from './view.js' */

/** @type {Record<string, Level | undefined>} */
const levels = { normal: 'good', paused: 'warn', blocked: 'busy', executing: 'busy', error: 'bad' };

/** @param {JobRun} past */
const outcomeOf = ({ outcome, repeatedBy }) =>
  [badge(outcome, outcome === 'succeeded' ? 'good' : 'bad'), more(repeatedBy && `repeated by ${repeatedBy}`)];

/** @type {(scheduler: string, job: string) => void} */
const run = (scheduler, job) => confirm({
  title: `Run ${job} now?`,
  text: 'The job runs once, in addition to its schedule. It does not get the data of its triggers.',
  fields: h('label', {}, 'Data for this run, one NAME=VALUE on each line (optional)',
    h('textarea', { name: 'data', rows: 3, spellcheck: 'false' })),
  verb: 'Run',
}, 'jobs/run', { scheduler, job });

/** @type {(scheduler: string, job: string, past: JobRun) => void} */
const repeat = (scheduler, job, past) => confirm({
  title: `Repeat the run of ${job}?`,
  text: 'The job runs once, with the data and the tenant of this run. A run can be repeated only once.',
  details: [
    facts([['Started', time(past.started)], ['Trigger', past.trigger], ['Tenant', past.tenant], ['Error', past.error]]),
    textViewer(past.data ?? '', 'Data of the run'),
  ],
  verb: 'Repeat',
}, 'jobs/repeat', { scheduler, job, run: past.id });

/** @type {(scheduler: string, job: string, past: JobRun | null) => Content} */
const repeatButton = (scheduler, job, past) =>
  past?.canRepeat && button('Repeat', () => repeat(scheduler, job, past), { label: `Repeat ${past.trigger}` });

/** @param {Trigger} row */
function pauseButton({ scheduler, trigger, state, revision }) {
  const isPaused = state === 'paused';
  const verb = isPaused ? 'Resume' : 'Pause';
  const open = () => confirm({
    title: `${verb} ${trigger}?`,
    text: isPaused
      ? 'The trigger starts its job again. Its rule for misfires decides whether it makes up for missed times.'
      : 'The trigger starts no jobs until you resume it. A running job continues.',
    verb,
    isDangerous: !isPaused,
  }, isPaused ? 'jobs/resume' : 'jobs/pause', { scheduler, trigger, revision });
  return trigger && button(verb, open, { label: `${verb} ${trigger}` });
}

/** @param {Trigger} row */
const stateOf = ({ state, running, isUndeclared }) => [
  state ? badge(state, levels[state]) : '–',
  more(running.length > 0 && `runs on ${list(running)}`),
  more(isUndeclared && 'no running version declares it'),
];

/** @param {View} view */
export const showJobs = ({ parts: [scheduler, job] }) => job ? showJob(scheduler, job) : showList();

async function showList() {
  const answer = await ask('jobs/list', pageFields());
  return [
    heading('Jobs'),
    panel('Jobs', pagedTable(answer, {
      label: 'jobs',
      columns: [
        ['Job', one => [
          link(one.job, ['jobs', one.scheduler, one.job]),
          more(one.scheduler),
          more(one.failures > 0 && `${plural(one.failures, 'failed run')} in its history`),
        ]],
        ['Trigger', one => one.trigger ?? 'none'],
        ['State', one => one.exists ? stateOf(one) : badge('not scheduled')],
        ['Next', one => time(one.next)],
        ['Last run', ({ lastRun }) => lastRun ? [outcomeOf(lastRun), more(time(lastRun.started))] : '–'],
        ...actionColumn(answer.rows, one => one.mayChange, one => [
          repeatButton(one.scheduler, one.job, one.lastRun),
          one.exists && button('Run', () => run(one.scheduler, one.job), { label: `Run ${one.job}` }),
          pauseButton(one),
        ]),
      ],
      keyOf: one => `${one.scheduler} ${one.job} ${one.trigger}`,
      ifEmpty: ['Jobs appear here when an application schedules one with the package ', code('Sampan.Quartz'), '.'],
    })),
  ];
}

/** @param {JobRun} past */
const showError = ({ id, error, trace }) =>
  [error, trace && h('details', {}, h('summary', {}, 'Whole error'), textViewer(trace, `Error of run ${id}`))];

/** @type {(scheduler: string, job: string) => Promise<Content>} */
async function showJob(scheduler, job) {
  const { exists, mayChange, triggers, runs } = await ask('jobs/show', { ...pageFields(), scheduler, job });
  return [
    heading(job, {
      parents: [link('Jobs', ['jobs']), link(scheduler, ['jobs'], { q: scheduler })],
      beside: !exists && badge('not scheduled'),
      actions: exists && mayChange && button('Run', () => run(scheduler, job), { kind: 'primary' }),
    }),
    section('Triggers', pagedTable(triggers, {
      label: 'triggers',
      columns: [
        ['Trigger', one => one.trigger],
        ['State', stateOf],
        ['Next', one => time(one.next)],
        ...actionColumn(triggers.rows, () => mayChange, pauseButton),
      ],
      keyOf: one => `${one.trigger}`,
      ifEmpty: 'The job has no trigger.',
    })),
    section('Past runs', runs.length === 0 ? empty('No run of this job is recorded.') : table([
      ['Started', one => time(one.started)],
      ['Outcome', outcomeOf],
      ['Duration', one => one.milliseconds === null ? '–' : seconds(one.milliseconds / 1000)],
      ['Instance', one => [one.instance, more(one.trigger)]],
      ['Error', showError, 'wide'],
      ...actionColumn(runs, past => mayChange && past.canRepeat, past => repeatButton(scheduler, job, past)),
    ], runs, one => `${one.id} ${one.outcome}`)),
  ];
}
