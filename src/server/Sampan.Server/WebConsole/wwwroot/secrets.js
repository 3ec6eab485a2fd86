// Asks for the secrets that an edit moves. A secret is encrypted for its name, and no member can decrypt it.

import { encode } from './bytes.js';
import { prompt } from './dialog.js';
import { h } from './elements.js';
import { encryptSecret } from './jwe.js';
import { code, more, note, table } from './parts.js';
import { number, plural } from './text.js';

/** @param {string} document */
const describeImport = document => [
  'save the text in a file, and run ', code(`sampan config import ${document} FILE --private-key recovery.key`), '.',
];

/**
 * A field for passwords would drop the line breaks of a pasted key, and the browser could fill in the user's password.
 * @type {(secret: MovedSecret, at: number) => HTMLElement}
 */
const fieldOf = ({ name, from, item }, at) => h('label', {},
  name,
  more(`Was ${from}.${item && ` Its item has ${item}.`}`),
  h('textarea', {
    name: at, class: 'secret', rows: 1, required: true, autocomplete: 'off', autocapitalize: 'none',
    spellcheck: 'false',
  }));

/**
 * Returns the fields that complete the edit. As in the CLI, a line break at the end is not part of a secret.
 * @type {(moved: MovedSecrets, typed: Record<string, string>) => Promise<Fields>}
 */
async function encryptAll({ secrets, readers, valueBytesMax }, typed) {
  /** @type {Fields} */
  const fields = {};
  for (const [at, { name, place }] of secrets.entries()) {
    const value = encode(typed[at].replace(/\n$/, ''));
    if (value.length === 0 || value.length > valueBytesMax) {
      throw new Error(`${name} has ${number(value.length)} bytes; it must have 1 to ${number(valueBytesMax)}.`);
    }

    fields[`secret:${name}`] = await encryptSecret(value, place, readers);
  }

  return fields;
}

/**
 * Says why this page cannot take the secrets; null if it can. Anyone on the network could change a page without TLS.
 * @param {string} document
 * @param {MovedSecrets} moved
 * @returns {Content}
 */
export const findObstacle = (document, { secrets }) => isSecureContext ? null : [
  `The edit moves ${plural(secrets.length, 'secret')}, such as ${secrets[0].from} to ${secrets[0].name}. To enter `,
  'moved secrets again, open the console with https:// or at localhost. Or ', describeImport(document),
];

/**
 * @param {string} document
 * @param {MovedSecrets} moved
 * @param {(fields: Fields) => void} next Gets the ciphertexts.
 */
export function askForSecrets(document, moved, next) {
  prompt({
    title: 'Enter the moved secrets again',
    text: 'A secret is encrypted for its name, which includes the position of its item. This browser encrypts what you '
      + 'enter for the new name, and cannot compare it with the stored secret.',
    details: [
      table([['Reader', one => one.name], ['Fingerprint', one => code(one.fingerprint)]], moved.readers,
        one => one.name),
      note('Only these readers can decrypt the secrets. To move them without typing, ', describeImport(document)),
    ],
    fields: moved.secrets.map(fieldOf),
    verb: 'Encrypt and review',
  }, async typed => {
    const fields = await encryptAll(moved, typed);
    return () => next(fields);
  });
}
