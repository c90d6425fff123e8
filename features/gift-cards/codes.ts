/** Makes and hashes the codes of gift cards. The state machine never sees a code. See README.md. */

import { hash, scrypt } from 'node:crypto'
import { promisify } from 'node:util'
import type { AppContext } from '#http/core/context.ts'
import type { OrderId } from '#util/ids.ts'
import { overloaded } from '#util/timing.ts'
import type { CodeDigest } from './node/gift-card.ts'
import { giftCardsModule } from './node/module.ts'

/** Crockford's base 32, which lacks the letters that look like digits. */
const alphabet = '0123456789ABCDEFGHJKMNPQRSTVWXYZ'
/** The characters in a code that Souk makes. Each has 5 bits. */
const codeLength = 16
/** About 5 ms and 2 MiB for a hash. An import has to pay that for each short code. */
const scryptCost = { N: 2 ** 11 }
/** Another node may add a code at the same time, and the next attempt then finds that code. */
const revealAttemptsMax = 3

const scryptAsync = promisify<string, string, number, object, Buffer>(scrypt)

/**
 * Parses a typed code, or returns null if it can't be a code.
 * - `plain` is the text in upper case, without spaces and dashes.
 * - `isWeak` is set if the code is short or has only digits, so that it could be found by trying.
 * - `code` is what gets hashed. O counts as 0, and I and L as 1, except in a weak code: a guesser could otherwise
 *   respell its ending, and so evade the limit of guesses for that ending.
 * - `last4` is the ending that is stored and shown. It is at most a quarter of the code.
 */
export function parseCardCode(typed: string) {
  const plain = typed.replaceAll(/[\s\p{Pd}]/gu, '').toUpperCase()
  if (!/^[A-Z\d]{8,64}$/.test(plain)) return null
  const code = plain.replaceAll('O', '0').replaceAll(/[IL]/g, '1')
  const isWeak = code.length < codeLength || !/\D/.test(code)
  return { plain, code: isWeak ? plain : code, isWeak, last4: plain.slice(-Math.min(4, plain.length >> 2)) }
}

/**
 * Returns what is stored of a code, or null if `typed` can't be a code. Case, spaces and dashes don't matter.
 * The hash has no key, so it stays valid with any cluster secret. A code that is short enough to be found by
 * trying gets a slow hash.
 */
export async function digestCode(typed: string): Promise<CodeDigest | null> {
  const parsed = parseCardCode(typed)
  if (parsed === null) return null
  const { code, isWeak, last4 } = parsed
  const bytes = isWeak
    ? await scryptAsync(code, 'souk gift card', 32, scryptCost)
    : hash('sha256', `souk gift card ${code}`, 'buffer')
  return { hash: bytes.toHex(), last4 }
}

/** Returns the code that a seed gives with each key of the cluster secret, the newest key last. */
function deriveCodes({ signer }: Pick<AppContext, 'signer'>, seed: string): string[] {
  return signer
    .sign('gift-card', seed)
    .map((signature) =>
      [...Buffer.from(signature, 'base64url').subarray(0, codeLength)]
        .map((byte, at) => (at > 0 && at % 4 === 0 ? '-' : '') + alphabet[byte % alphabet.length]!)
        .join(''),
    )
}

/**
 * Returns a card's code, such as `7M2K-QX9D-04RT-HV5B`, and first makes one if the card has none. Every node
 * returns the same code. If the cluster secret has changed since, the card gets a further code.
 *
 * Returns null if the code can't be shown: the card is closed, was used, has an imported code, or was
 * delivered over 30 days ago. With a `request`, it also returns null if another request has asked for the code.
 * @throws `no-primary`, `outcome-unknown`, `overloaded`
 */
export async function revealCode(
  shop: Pick<AppContext, 'node' | 'signer'>,
  id: OrderId,
  request?: string,
): Promise<string | null> {
  const { giftCards } = shop.node.servicesOf(giftCardsModule)
  for (let attempt = 0; attempt < revealAttemptsMax; attempt += 1) {
    const known = await giftCards.getSeed(id)
    if (known === null) return null
    const { seed: previous, hash: wanted, codeRequest = request } = known
    if (request !== undefined && request !== codeRequest) return null
    for (const code of previous === undefined ? [] : deriveCodes(shop, previous))
      if ((await digestCode(code))!.hash === wanted) return code
    const seed = giftCards.createSeed()
    const code = deriveCodes(shop, seed).at(-1)!
    if (await giftCards.addCode({ id, previous, seed, ...(await digestCode(code))! })) return code
  }
  throw overloaded('other nodes keep changing the code of this gift card')
}
