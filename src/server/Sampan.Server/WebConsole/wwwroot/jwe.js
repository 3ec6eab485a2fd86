// Encrypts a secret in the browser, in the format of Jwe.cs in Sampan.Configuration.

import { encode } from './bytes.js';

const keyBytes = 32;
const nonceBytes = 12;
const tagBytes = 16;

/** @param {ArrayBuffer | Uint8Array} bytes */
const toText = bytes => new Uint8Array(bytes).toBase64({ alphabet: 'base64url', omitPadding: true });

/** @type {(key: Uint8Array<ArrayBuffer>, reader: SecretReader) => Promise<object>} */
async function wrap(key, { fingerprint, publicKey }) {
  const algorithm = { name: 'RSA-OAEP', hash: 'SHA-256' };
  const rsa = await crypto.subtle.importKey('spki', Uint8Array.fromBase64(publicKey), algorithm, false, ['encrypt']);
  return { header: { kid: fingerprint }, encrypted_key: toText(await crypto.subtle.encrypt(algorithm, rsa, key)) };
}

/**
 * Returns the text to store.
 * @param {Uint8Array<ArrayBuffer>} value
 * @param {string} place Names the document and the setting, so that a copy in another place is refused.
 * @param {SecretReader[]} readers
 */
export async function encryptSecret(value, place, readers) {
  const header = toText(encode(JSON.stringify({ alg: 'RSA-OAEP-256', enc: 'A256GCM' })));
  const aad = toText(encode(place));
  const key = crypto.getRandomValues(new Uint8Array(keyBytes));
  const iv = crypto.getRandomValues(new Uint8Array(nonceBytes));
  const aes = await crypto.subtle.importKey('raw', key, 'AES-GCM', false, ['encrypt']);
  const sealed = await crypto.subtle.encrypt({ name: 'AES-GCM', iv, additionalData: encode(`${header}.${aad}`) },
    aes, value);
  return `jwe:${JSON.stringify({
    protected: header,
    recipients: await Promise.all(readers.map(reader => wrap(key, reader))),
    aad,
    iv: toText(iv),
    ciphertext: toText(sealed.slice(0, -tagBytes)),
    tag: toText(sealed.slice(-tagBytes)),
  })}`;
}
