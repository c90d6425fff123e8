/** The keys of people and programs that work for the shop. Every node has the list, and of each key only a hash. */
import { createHash, randomUUID } from 'node:crypto'
import { z } from 'zod'
import type { Preference, Replica } from '../../node/api.ts'
import type { Logger } from '../../node/kit/clock.ts'
import { Fault, isFault } from '../../node/kit/faults.ts'
import { keyShownAgainMs, keysMax } from '../kit/limits.ts'
import { roles } from './staff.ts'
import type { Staff } from './staff.ts'
import type { TokenSigner } from './tokens.ts'

const keySchema = z.object({
  /** Another one when a key is made anew under its name. */
  id: z.string(),
  name: z.string(),
  role: z.enum(roles),
  /** SHA-256 of the key. */
  hash: z.string(),
  /** The name of who made it. */
  by: z.string(),
  createdAt: z.string(),
  ends: z.string().nullable(),
})
export type Key = Readonly<z.infer<typeof keySchema>>

const registry: Preference<readonly Key[]> = {
  name: 'keys',
  schema: z.array(keySchema).readonly(),
  initial: [],
}
/** The day of the last use by the id of a key. A document of its own, so that no use is in the way of a change. */
const uses: Preference<{ readonly [id: string]: string }> = {
  name: 'key-uses',
  schema: z.record(z.string(), z.string()),
  initial: {},
}

/** `secret` is the key itself; null when it was shown before. */
export type Made = { readonly key: Key; readonly secret: string | null; readonly isNew: boolean }

function hashOf(secret: string): string {
  return createHash('sha256').update(secret).digest('base64url')
}

export class Keys {
  readonly #preferences: Replica['preferences']
  readonly #signer: TokenSigner
  readonly #now: () => number
  readonly #logger: Logger
  #byHash: { readonly of: readonly Key[]; readonly keys: ReadonlyMap<string, Key> } = {
    of: [],
    keys: new Map(),
  }
  /** Ids of keys whose use today is not written yet. */
  readonly #used = new Set<string>()
  #isWriting = false

  /** `now` is the time of the log, so keys end at all nodes at once. */
  constructor(
    preferences: Replica['preferences'],
    { signer, now, logger }: { signer: TokenSigner; now: () => number; logger: Logger },
  ) {
    this.#preferences = preferences
    this.#signer = signer
    this.#now = now
    this.#logger = logger
  }

  list(): readonly Key[] {
    return this.#preferences.read(registry).value
  }

  isOver({ ends }: Pick<Key, 'ends'>): boolean {
    return ends !== null && Date.parse(ends) <= this.#now()
  }

  /** Null for one that is unknown, revoked or expired. */
  find(secret: string): Key | null {
    const keys = this.list()
    if (this.#byHash.of !== keys)
      this.#byHash = { of: keys, keys: new Map(keys.map((key) => [key.hash, key])) }
    const key = this.#byHash.keys.get(hashOf(secret))
    return key === undefined || this.isOver(key) ? null : key
  }

  /** Returns false if this node may have missed a revocation, because no primary has confirmed its list for 10 seconds. */
  isCurrent(): boolean {
    return this.#preferences.isCurrent()
  }

  /** The day in UTC as `2026-12-24`; null: never. */
  lastUsed({ id }: Key): string | null {
    return this.#preferences.read(uses).value[id] ?? null
  }

  /** Costs one entry of the log for each key and day. */
  noteUse({ id }: Key): void {
    if (this.#preferences.read(uses).value[id] === this.today()) return
    this.#used.add(id)
    if (!this.#isWriting) void this.#writeUses()
  }

  /** As `lastUsed` names it. */
  today(): string {
    return new Date(this.#now()).toISOString().slice(0, 10)
  }

  async #writeUses(): Promise<void> {
    this.#isWriting = true
    try {
      while (this.#used.size > 0) {
        const today = [...this.#used].map((id) => [id, this.today()] as const)
        this.#used.clear()
        await this.#preferences.update(uses, (known) => {
          const all = { ...known, ...Object.fromEntries(today) }
          const ids = new Set(this.list().map(({ id }) => id))
          return Object.fromEntries(Object.entries(all).filter(([id]) => ids.has(id)))
        })
      }
    } catch (error) {
      // The next use tries again.
      if (isFault(error))
        this.#logger.debug({ reason: error.message }, 'the last use of a key was not written')
      else this.#logger.error({ err: error }, 'the last use of a key can’t be written')
    } finally {
      this.#isWriting = false
    }
  }

  /**
   * Makes a key, or changes role and end of the one with this name, unless it has to be new. A new key is made of the request's own
   * (`requestKey`), so it is the same when the request comes again because its answer was lost. Faults `invalid-request`,
   * `forbidden`, `conflict`, and those of the log.
   */
  async put(
    { name, role, ends }: Pick<Key, 'name' | 'role' | 'ends'>,
    maker: Staff,
    { requestKey = randomUUID(), isNew = false }: { requestKey?: string | undefined; isNew?: boolean } = {},
  ): Promise<Made> {
    requireWithin(maker, ends)
    if (this.isOver({ ends })) throw new Fault('invalid-request', 'the key would expire at once')
    const id = randomUUID()
    const createdAt = new Date(this.#now()).toISOString()
    const hash = hashOf(this.#secrets(id, requestKey)[0] ?? '')
    const fresh: Key = { id, name, role, hash, by: maker.name, createdAt, ends }
    const keys = await this.#preferences.update(registry, (known) => {
      const former = known.find((key) => key.name === name)
      if (former !== undefined) {
        if (isNew && this.#secretOf(former, requestKey) === null)
          throw new Fault('conflict', `${name} has a key already`)
        return known.map((key) => (key === former ? { ...key, role, ends } : key))
      }
      if (known.length >= keysMax)
        throw new Fault('conflict', `there are ${keysMax} keys already; revoke some`)
      return [...known, fresh]
    })
    const key = keys.find((one) => one.name === name) ?? fresh
    return { key, secret: this.#secretOf(key, requestKey), isNew: key.id === id }
  }

  /** Null unless the key was made by this very request, and lately. */
  #secretOf({ id, hash, createdAt }: Key, requestKey: string): string | null {
    if (this.#now() - Date.parse(createdAt) > keyShownAgainMs) return null
    return this.#secrets(id, requestKey).find((secret) => hashOf(secret) === hash) ?? null
  }

  /** Also one that is not there: a lost answer may hide that it was. */
  async revoke(name: string): Promise<void> {
    await this.#preferences.update(registry, (keys) => keys.filter((key) => key.name !== name))
  }

  /** One by each key of the cluster secret, the one for new keys first. */
  #secrets(id: string, requestKey: string): string[] {
    return this.#signer.sign('key', JSON.stringify([id, requestKey])).map((signature) => `souk_${signature}`)
  }
}

/** Nobody makes a key that lasts longer than their own. Only operators make keys, so a role is never too high. */
function requireWithin({ ends: last }: Staff, ends: string | null): void {
  if (last === null || (ends !== null && Date.parse(ends) <= Date.parse(last))) return
  throw new Fault('forbidden', `your own key ends at ${last}, and this one has to end by then`)
}
