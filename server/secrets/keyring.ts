import { createHmac, createSecretKey, hkdfSync, timingSafeEqual, type KeyObject } from 'node:crypto'
import { Emitter } from '#util/emitter.ts'
import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'

/** Minimum size of a key in the cluster secret file: 128 bits, to resist brute force. */
const keySizeBytesMin = 16
/**
 * Maximum size of a key. A longer one most likely means that the wrong file was given as the cluster secret.
 */
const keySizeBytesMax = 1_024
/** Most keys in the cluster secret file. This is generous, since key rotation needs only two. */
const keysMax = 16
/** Size of a key derived with HKDF: the output size of SHA-256 (RFC 5869, section 2.3). */
const derivedSizeBytes = 32
const signatureSizeBytes = 32

const keyIdPattern = /^[A-Za-z0-9._-]{1,32}$/
const base64Pattern = /^[A-Za-z0-9+/]+={0,2}$/

/** Key purposes. Each gets its own key, derived from the secret with HKDF (RFC 5869). */
export const keyLabels = [
  'session',
  'payment',
  'order',
  'password',
  'key',
  'staff',
  'client',
  'registration',
  'hello',
  'certificate',
  'join',
  'fencing',
  'settings',
  'configure',
  'extension',
  'gift-card',
] as const
type KeyLabel = (typeof keyLabels)[number]

type Key = { readonly id: string; readonly secret: Buffer }

function malformed(line: number, what: string): SoukError {
  // Never quote the line: it may contain the secret.
  return invalidRequest(`cluster secret file, line ${line}: ${what}`)
}

function parseLine(text: string, line: number): Key {
  const colon = text.indexOf(':')
  if (colon < 0) throw malformed(line, 'expected KEYID:BASE64KEY')
  const id = text.slice(0, colon).trim()
  const encoded = text.slice(colon + 1).trim()
  if (!keyIdPattern.test(id))
    throw malformed(line, 'a key id is 1 to 32 letters, digits, dots, dashes or underscores')
  if (!base64Pattern.test(encoded)) throw malformed(line, 'the key is not base64')
  const secret = Buffer.from(encoded, 'base64')
  if (secret.length < keySizeBytesMin)
    throw malformed(line, `the key is shorter than ${keySizeBytesMin} bytes`)
  if (secret.length > keySizeBytesMax)
    throw malformed(line, `the key is longer than ${keySizeBytesMax} bytes`)
  return { id, secret }
}

function parseKeys(text: string): Key[] {
  const keys: Key[] = []
  for (const [index, raw] of text.split('\n').entries()) {
    // `trim` also removes a carriage return and a byte order mark.
    const line = raw.trim()
    if (line === '' || line.startsWith('#')) continue
    const key = parseLine(line, index + 1)
    if (keys.some((other) => other.id === key.id)) throw malformed(index + 1, 'this key id occurs twice')
    if (keys.length === keysMax) throw malformed(index + 1, `more than ${keysMax} keys`)
    keys.push(key)
  }
  if (keys.length === 0) throw invalidRequest('the cluster secret file holds no key')
  return keys
}

/**
 * Derives a key per label (domain separation), so that a handshake proof is never valid as a session token.
 */
function derive(secret: Buffer, label: KeyLabel): KeyObject {
  return createSecretKey(
    Buffer.from(hkdfSync('sha256', secret, 'souk', `souk ${label} v1`, derivedSizeBytes)),
  )
}

/** Decodes a signature. Returns null unless it is canonical base64url (RFC 4648, section 3.5). */
function decode(signature: string): Buffer | null {
  const bytes = Buffer.from(signature, 'base64url')
  return bytes.length === signatureSizeBytes && bytes.toString('base64url') === signature ? bytes : null
}

/** The ids of the secret file's keys, and the keys derived from them for each purpose, both in file order. */
type DerivedKeys = {
  readonly ids: readonly string[]
  readonly derived: ReadonlyMap<KeyLabel, readonly KeyObject[]>
}

/**
 * Signs and verifies with the cluster secret. To allow rotation, every key signs, and any one key verifies.
 */
export class Keyring {
  /** Emits when `replaceKeys` changes the keys. */
  readonly changed = new Emitter()
  #keys: DerivedKeys

  /**
   * Parses the text of a secret file.
   * @throws `invalid-request`, with the line number but never the secret.
   */
  constructor(text: string) {
    const keys = parseKeys(text)
    const derived = keyLabels.map(
      (label) => [label, keys.map(({ secret }) => derive(secret, label))] as const,
    )
    this.#keys = { ids: keys.map((key) => key.id), derived: new Map(derived) }
  }

  /** The key ids, which are safe to log. */
  get ids(): readonly string[] {
    return this.#keys.ids
  }

  /** Returns one signature per key: HMAC-SHA-256 in unpadded base64url. */
  sign(label: KeyLabel, payload: string): readonly string[] {
    return this.#macs(label, payload).map((mac) => mac.toString('base64url'))
  }

  /** Returns whether any signature matches any key. Each comparison takes constant time. */
  verify(label: KeyLabel, payload: string, signatures: readonly string[]): boolean {
    const given = signatures.map(decode).filter((item) => item !== null)
    if (given.length === 0) return false
    return this.#macs(label, payload).some((mac) => given.some((bytes) => timingSafeEqual(bytes, mac)))
  }

  /** Replaces the keys in place, so that all holders of this keyring use the new ones. */
  replaceKeys(other: Keyring): void {
    const isSame = this.sign('hello', '').join() === other.sign('hello', '').join()
    this.#keys = other.#keys
    if (!isSame) this.changed.emit()
  }

  #macs(label: KeyLabel, payload: string): Buffer[] {
    const keys = this.#keys.derived.get(label) ?? []
    return keys.map((key) => createHmac('sha256', key).update(payload).digest())
  }
}
