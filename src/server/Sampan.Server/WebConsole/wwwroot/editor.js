// Edits a configuration document, shows the difference, and publishes it.

import { addressOf, readRoot } from './address.js';
import { confirm } from './dialog.js';
import { h, onSubmit, update } from './elements.js';
import { explain } from './errors.js';
import { banner, button, buttons, field, heading, link, note, panel, section } from './parts.js';
import { ask, readScope } from './requests.js';
import { rolloutFields } from './rollouts.js';
import { askForSecrets, findObstacle } from './secrets.js';
import { changeTable } from './settings.js';
import { textViewer } from './viewer.js';

/** @import { View } from './view.js' */

/**
 * @typedef {object} Draft An edit. Its base and its revision are those of the document when the edit began.
 * @property {number} base
 * @property {string} revision
 * @property {string} text
 * @property {EditConflict} [conflict] What a colleague has published since.
 * @property {string} [abandoned] The user's text from before a conflict, to copy from.
 */

/**
 * The edits of the present user that are not published yet.
 * @type {Map<string, Draft>}
 */
const drafts = new Map();

addEventListener('other-user', () => drafts.clear());
addEventListener('beforeunload', event => {
  if (drafts.size > 0) {
    event.preventDefault();
  }
});

class Editor {
  #document;
  #from;
  #key;
  #address;

  /**
   * @param {string} document
   * @param {string | undefined} from The release with which the text begins, instead of the main release.
   */
  constructor(document, from) {
    this.#document = document;
    this.#from = from;
    this.#key = JSON.stringify([readRoot(), document, from]);
    this.#address = addressOf(['configuration', document]);
  }

  /** @param {View} view */
  async show(view) {
    const fields = { document: this.#document, from: this.#from };

    /** @type {Draft} */
    const draft = drafts.get(this.#key) ?? (await view.keep('text', () => ask('config/text', fields))).value;
    return [
      heading(`Edit ${this.#document}`, {
        parents: [link('Configuration', ['configuration']), link(this.#document, ['configuration', this.#document])],
      }),
      draft.conflict && this.#showConflict(draft, draft.conflict),
      panel('Editor', this.#showForm(draft)),
      draft.abandoned !== undefined && section('Your earlier text', textViewer(draft.abandoned, 'Your earlier text')),
    ];
  }

  /** @param {Draft} draft */
  #showForm(draft) {
    // The text is set as a value, because the text of an element names its invisible characters.
    const text = h('textarea', { name: 'text', rows: 22, spellcheck: 'false', autocapitalize: 'none' });
    text.value = draft.text;
    text.oninput = () => drafts.set(this.#key, { ...drafts.get(this.#key) ?? draft, text: text.value });
    const message = h('p', { class: 'error', role: 'alert' });
    const onsubmit = onSubmit(() => this.#review({ ...drafts.get(this.#key) ?? draft, text: text.value }, message));
    const source = this.#from ?? draft.base;
    return h('form', { class: 'editor', 'data-own': true, 'data-key': draft.revision, onsubmit },
      h('label', {}, source ? `Values, beginning with those of release ${source}` : 'Values', text),
      note('Write JSON, as in appsettings.json. Keep the placeholder of each secret with its item.'),
      message,
      buttons(
        h('button', { class: 'primary' }, 'Review the changes'),
        h('a', { href: this.#address, class: 'button', onclick: () => drafts.delete(this.#key) }, 'Discard')));
  }

  /**
   * @param {Draft} draft
   * @param {EditConflict} conflict
   */
  #showConflict(draft, { author, changes, base, revision, text }) {
    const ownText = () => drafts.get(this.#key)?.text ?? draft.text;
    return panel('Conflict',
      banner('warn', `Since you began, ${author} has changed the document.`,
        'The console does not merge two edits. Begin again with their text, and repeat your changes. Or keep your '
        + 'text: the review then shows which of their changes it undoes.'),
      changeTable(changes, `Release ${draft.base}`, `Release ${base}`),
      buttons(
        button(`Begin again with release ${base}`, () => this.#store({ base, revision, text, abandoned: ownText() }),
          { kind: 'primary' }),
        button('Keep my text', () => this.#store({ base, revision, text: ownText() }))));
  }

  /** @param {Draft} draft */
  #store(draft) {
    drafts.set(this.#key, draft);
    dispatchEvent(new Event('changed'));
  }

  /**
   * @param {Draft} draft
   * @param {HTMLElement} message
   * @param {Fields} secrets The moved secrets, encrypted for their new names.
   */
  async #review(draft, message, secrets = {}) {
    const scope = readScope();
    const { base, revision, text } = draft;
    const edit = { document: this.#document, from: this.#from, base, revision, text, ...secrets };
    update(message, h('span', { class: 'note' }, 'Loading …'));
    let preview;
    try {
      preview = await ask('config/preview', edit);
    } catch (error) {
      update(message, explain(error));
      return;
    }

    if (scope !== readScope()) {
      return;
    }

    if (preview.conflict) {
      update(message, 'Resolve the conflict above first.');
      this.#store({ ...drafts.get(this.#key) ?? draft, conflict: preview.conflict });
      scrollTo(0, 0);
    } else if (preview.moved) {
      const obstacle = findObstacle(this.#document, preview.moved);
      update(message, obstacle);
      if (!obstacle) {
        askForSecrets(this.#document, preview.moved, entered => this.#review(draft, message, entered));
      }
    } else if (preview.changes.total === 0) {
      update(message, `${this.#document} already has these values.`);
    } else {
      update(message);
      this.#publish(edit, preview.changes, preview.risk);
    }
  }

  /**
   * @param {Fields} edit
   * @param {Changes} changes
   * @param {string | null} risk
   */
  #publish(edit, changes, risk) {
    const scope = readScope();
    confirm({
      title: `Publish ${this.#document}?`,
      text: 'Running instances use the new values immediately. With a percentage or labels, only some of them do.',
      details: [risk && banner('warn', risk), changeTable(changes, 'Now', 'New release')],
      fields: [field('Note for the history', 'note'), rolloutFields(this.#document)],
      verb: 'Publish',
    }, 'config/publish', edit, () => {
      drafts.delete(this.#key);
      if (scope === readScope()) {
        location.hash = this.#address;
      }
    });
  }
}

/** @type {(view: View, document: string) => Promise<Content>} */
export const showEditor = (view, document) => new Editor(document, view.query.from).show(view);
