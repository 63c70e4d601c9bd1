import type { GroupAnswer, ShownJob } from '../answers.js';
import type { Action } from './action.js';
import { type ActionDialogComponents, actionButton } from './action-dialog.js';
import { commandAbout } from './command.js';
import { element } from './dom.js';
import { logLink } from './log-rows.js';
import { bytesText, countText, timeText } from './shown.js';
import { type Row, Table } from './table.js';

/** The jobs of a group that wait for another attempt. It is hidden if there are none. */
export class GroupJobs {
  readonly root: HTMLElement;
  readonly #group: string;
  readonly #with: ActionDialogComponents;
  readonly #table = new Table(
    ['Log', { number: 'Offset' }, 'Key', { number: 'Attempts' }, 'Last error', 'Due', 'Actions'],
    '',
  );
  readonly #more: HTMLElement;

  constructor(group: string, components: ActionDialogComponents) {
    this.#group = group;
    this.#with = components;
    const command = element('code', {}, commandAbout(['group', 'jobs'], group));
    this.#more = element('p', { class: 'hint' }, 'More jobs are waiting. List them with ', command, '.');
    const heading = element('h2', {}, 'Waiting jobs');
    this.root = element('div', { class: 'group-jobs', hidden: true }, heading, this.#table.root, this.#more);
  }

  show({ jobs = [], hasMoreJobs = false, isAdmin }: GroupAnswer): void {
    this.#table.show(jobs.map((job) => this.#rowOf(job, isAdmin)));
    this.#more.hidden = !hasMoreJobs;
    this.root.hidden = jobs.length === 0;
  }

  #rowOf(job: ShownJob, isAdmin: boolean): Row {
    const { log, offset, key, attempts, error = '', isSkipped } = job;
    const retry = actionButton('Retry now', () => retryJob(this.#group, job), this.#with);
    const skip = actionButton('Skip', () => skipJob(this.#group, job), this.#with);
    const cells = [
      logLink(log),
      countText(offset),
      key === undefined ? '' : element('div', {}, bytesText(key), key.isCut ? '…' : ''),
      countText(attempts),
      element('div', { class: 'problem' }, error),
      dueText(job),
      isAdmin && !isSkipped ? element('span', {}, retry, ' ', skip) : '',
    ];
    return { key: `${log} ${offset}`, cells };
  }
}

function dueText({ dueAtMs, isPostponed, isSkipped }: ShownJob): string {
  if (isSkipped) return 'skipped';
  return dueAtMs === 0 ? 'now' : `${timeText(dueAtMs)}${isPostponed ? ' (postponed)' : ''}`;
}

function retryJob(group: string, job: ShownJob): Action {
  return {
    ...decisionOn(group, job, 'retry', `The job at ${placeText(job)} is due now.`),
    title: `Retry the job at ${placeText(job)}`,
    label: 'Retry now',
  };
}

function skipJob(group: string, job: ShownJob): Action {
  return {
    ...decisionOn(group, job, 'skip', `A worker will move the job at ${placeText(job)} to the dead letters.`),
    title: `Skip the job at ${placeText(job)}`,
    label: 'Skip',
    warning: async () => 'The job will become a dead letter, and later jobs of its key will run without it.',
  };
}

/** @param done tells the visitor what was done */
function decisionOn(
  group: string,
  { log, offset }: ShownJob,
  verb: 'retry' | 'skip',
  done: string,
): Omit<Action, 'title' | 'label'> {
  return {
    name: `${verb}-job`,
    subject: group,
    command: () => commandAbout(['group', verb], group, '--log', log, '--offset', `${offset}`),
    run: async ({ server, signal }) => {
      await server.act(`${verb}-job`, { group, log, offset: `${offset}` }, signal);
      return done;
    },
  };
}

function placeText({ log, offset }: ShownJob): string {
  return `offset ${countText(offset)} of ${log}`;
}
