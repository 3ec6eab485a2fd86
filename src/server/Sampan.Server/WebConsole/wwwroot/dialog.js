// Asks the user to confirm a change, and sends it.

import { readRoot } from './address.js';
import { find, h, onSubmit, update } from './elements.js';
import { explain, kindOf } from './errors.js';
import { change, readScope } from './requests.js';

/**
 * @typedef {object} Question
 * @property {string} title
 * @property {Content} text
 * @property {string} verb The text of its button.
 * @property {Content} [details]
 * @property {Content} [fields]
 * @property {boolean} [isDangerous]
 * @property {boolean} [hasRoot] False for topics and consumer groups, which all roots share.
 */

const reportMs = 10_000;

/** @type {ReturnType<typeof setTimeout> | undefined} */
let reportTimer;

const findDialog = () => /** @type {HTMLDialogElement} */ (find('dialog'));

/** Closes the dialog, and removes what it has shown. */
export function closeDialog() {
  findDialog().close();
  findDialog().replaceChildren();
}

/**
 * Shows the result of a change for some seconds.
 * @param {string} sentence
 */
export function report(sentence) {
  update(find('done'), sentence);
  clearTimeout(reportTimer);
  reportTimer = setTimeout(() => update(find('done')), reportMs);
}

/** A form in the dialog. It stays open after an error, with what the user has typed. */
class DialogForm {
  #error = h('p', { class: 'error', role: 'alert' });
  #submit;
  #cancel;
  isBusy = false;

  /**
   * @param {Question} question
   * @param {(values: Record<string, string>) => void} submit
   */
  constructor({ title, text, verb, details, fields, isDangerous, hasRoot = true }, submit) {
    this.#submit = h('button', { class: isDangerous ? 'danger' : 'primary' }, verb);
    this.#cancel = h('button', { type: 'button', onclick: closeDialog }, 'Cancel');
    const onsubmit = onSubmit(values => this.isBusy || this.#submit.hidden || submit(values));
    const head = h('h2', { id: 'dialog-title', tabindex: -1 }, title);
    this.element = h('form', { onsubmit },
      head,
      hasRoot && h('p', { class: 'note' }, `Root ${readRoot()}`),
      h('p', {}, text),
      details,
      fields,
      this.#error,
      h('div', { class: 'buttons' }, this.#submit, this.#cancel));
    const dialog = findDialog();
    dialog.replaceChildren(this.element);
    dialog.removeAttribute('closedby');
    dialog.showModal();

    // The details can be longer than the window, and the user must begin at their top.
    const field = details ? null : this.element.querySelector('input, textarea');
    (field instanceof HTMLElement ? field : head).focus();
  }

  /**
   * @param {string} sentence
   * @param {boolean} isCancelable
   */
  wait(sentence, isCancelable) {
    this.isBusy = true;
    this.#submit.ariaDisabled = 'true';
    this.#cancel.disabled = !isCancelable;
    findDialog().setAttribute('closedby', isCancelable ? 'closerequest' : 'none');
    update(this.#error, h('span', { class: 'note' }, sentence));
  }

  /**
   * @param {string} sentence
   * @param {{ isFinal?: boolean, mayHaveEffect?: boolean }} outcome
   */
  fail(sentence, { isFinal = false, mayHaveEffect = false } = {}) {
    this.isBusy = false;
    this.#submit.ariaDisabled = null;
    this.#submit.hidden = isFinal;
    this.#cancel.disabled = false;
    this.#cancel.textContent = isFinal || mayHaveEffect ? 'Close' : 'Cancel';
    findDialog().removeAttribute('closedby');
    update(this.#error, sentence);
    this.#error.scrollIntoView({ block: 'nearest' });
  }

  /** Whether the user still sees this form. */
  get isOpen() {
    return this.element.isConnected && findDialog().open;
  }
}

/**
 * Asks for values that change nothing yet. The function returns what happens next, unless the user has left.
 * @param {Question} question
 * @param {(values: Record<string, string>) => Promise<() => void>} prepare
 */
export function prompt(question, prepare) {
  const form = new DialogForm(question, async values => {
    form.wait('Loading …', true);
    try {
      const next = await prepare(values);
      if (form.isOpen) {
        closeDialog();
        next();
      }
    } catch (error) {
      if (form.isOpen) {
        form.fail(explain(error));
      }
    }
  });
}

/**
 * Says what a change will do, and sends it when the user agrees. Each attempt has the same ID, so it happens once.
 * @param {Question} question
 * @param {string} view
 * @param {Fields} subject What the user has seen: the identity of the thing, and its revision.
 * @param {() => void} [onDone]
 */
export function confirm(question, view, subject, onDone) {
  const fixed = { ...subject, root: readRoot(), actionId: crypto.getRandomValues(new Uint8Array(16)).toHex() };
  let mayHaveEffect = false;
  const form = new DialogForm(question, async values => {
    form.wait('The request is sent, so you can no longer cancel it. Waiting for the answer …', false);
    try {
      report(await change(view, { ...values, ...fixed }));
      onDone?.();
      if (form.isOpen) {
        closeDialog();
      }
    } catch (error) {
      const sentence = describeFailure(error, mayHaveEffect);
      mayHaveEffect ||= kindOf(error) === 'noAnswer';
      if (form.isOpen) {
        form.fail(sentence, { isFinal: kindOf(error) === 'conflict', mayHaveEffect });
      } else {
        report(`${question.title} ${sentence}`);
      }
    }

    dispatchEvent(new Event('changed'));
  });
}

/**
 * @param {unknown} error
 * @param {boolean} wasUnanswered Whether an earlier attempt got no answer.
 */
function describeFailure(error, wasUnanswered) {
  if (kindOf(error) === 'noAnswer') {
    return `${explain(error)} The change may have taken effect. You can send it again: it happens at most once.`;
  }

  return wasUnanswered ? `${explain(error)} Your earlier attempt may have taken effect.` : explain(error);
}

/**
 * Reads what a dialog needs, and opens it unless the user has left the view.
 * @template T
 * @param {() => Promise<T>} read
 * @param {(answer: T) => void} open
 */
export async function prepareDialog(read, open) {
  const scope = readScope();
  report('Loading …');
  try {
    const answer = await read();
    update(find('done'));
    if (scope === readScope()) {
      open(answer);
    }
  } catch (error) {
    report(scope === readScope() ? explain(error) : '');
  }
}
