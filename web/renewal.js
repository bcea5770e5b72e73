// Our extension of moq-lite that replaces the token of an open session. docs/reference/protocols.md has its format.

import { Writer } from "./bytes.js";

/** The parameter of SETUP with which a relay offers renewal, and the type of the stream that presents a token. */
const RENEWAL = 0x6d6d01, TOKEN = 0x2d71;

/** How long a relay may take to answer, in milliseconds. */
const TIMEOUT = 5000;

/** Whether a relay's SETUP offers renewal. @param {import("./bytes.js").Cursor} setup its body */
export function offersRenewal(setup) {
  for (let count = setup.varint(); count > 0; count--) {
    const id = setup.bigint(), value = setup.bytes();
    if (id === BigInt(RENEWAL)) return value.length === 1 && value[0] === 1;
  }
  return false;
}

/** Opens a request stream. @typedef {(request: Writer) => Promise<{ reader: import("./bytes.js").Reader, finish: () => void }>} Ask */

/** Presents a token, and resolves with the milliseconds until the session expires.
 * @param {string} token @param {Promise<boolean>} offered whether the relay offers renewal @param {Ask} ask
 * @returns {Promise<number>} Infinity: never, or unknown */
export async function renew(token, offered, ask) {
  let timer;
  /** @type {Promise<never>} */
  const timeout = new Promise((_, fail) => {
    timer = setTimeout(() => fail(namedError("TimeoutError", "the relay has not answered a new token")), TIMEOUT);
  });
  try {
    if (!await Promise.race([offered, timeout])) throw namedError("NotSupportedError", "the relay cannot renew a token within a session");
    return await Promise.race([exchange(token, ask), timeout]);
  } finally {
    clearTimeout(timer);
  }
}

/** @param {string} token @param {Ask} ask */
async function exchange(token, ask) {
  const { reader, finish } = await ask(new Writer().varint(TOKEN).message((m) => m.string(token)));
  try {
    const answer = await reader.message(), refusal = answer.string();
    if (refusal) throw Object.assign(namedError("NotAllowedError", `the relay refuses the token (${refusal})`), { code: refusal.split(":")[0] });
    return Number(answer.bigint()) || Infinity;
  } finally {
    finish();
    reader.cancel();
  }
}

/** @param {string} name @param {string} message */
function namedError(name, message) {
  return Object.assign(new Error(message), { name });
}
