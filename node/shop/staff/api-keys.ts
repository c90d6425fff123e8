import { createHash, randomUUID } from 'node:crypto'
import { z } from 'zod'
import type { NodeApi } from '../../api.ts'
import { apiKeyUsesName, type Setting } from '../settings/setting.ts'
import type { Logger } from '../../util/clock.ts'
import { SoukError, isSoukError } from '../../util/errors.ts'
import { roles, type Staff } from '../../../http/core/auth/roles.ts'
import type { TokenSigner } from '../../../http/core/auth/tokens.ts'

/** The limit of API keys. They are stored in one setting, at about 300 bytes each. */
const keysMax = 500
/** How long after an API key's creation a retry of that request still returns the key's secret. */
const keyShownAgainMs = 86_400_000

const keySchema = z.object({
  /** The API key's id. It changes when a key is recreated under the same name. */
  id: z.string(),
  name: z.string(),
  role: z.enum(roles),
  /** SHA-256 of the key. */
  hash: z.string(),
  /** The name of the staff member who created the key. */
  by: z.string(),
  /** Their id, if that was a person. */
  byPerson: z.string().optional(),
  createdAt: z.string(),
  ends: z.string().nullable(),
})
/** An API key as it is stored. `ends` is its expiry (RFC 3339), or null if it never expires. */
export type ApiKey = Readonly<z.infer<typeof keySchema>>

/** The API keys. */
export const apiKeysSetting: Setting<readonly ApiKey[]> = {
  name: 'api-keys',
  schema: z.array(keySchema).readonly(),
  initial: [],
}
/** The day of each API key's last use, by id. It is stored apart from the keys, so their updates never conflict. */
export const apiKeyUsesSetting: Setting<{ readonly [id: string]: string }> = {
  name: apiKeyUsesName,
  schema: z.record(z.string(), z.string()),
  initial: {},
}

/** The result of `ApiKeys.put`. `secret` is the key in plain text, or null if an earlier request created the key. */
export type PutKeyResult = { readonly key: ApiKey; readonly secret: string | null; readonly isNew: boolean }

/** Returns the identity of whoever has the key. */
export function toKeyStaff({ id, name, role, ends }: ApiKey): Staff {
  return { kind: 'key', id, name, role, ends }
}

function hashSecret(secret: string): string {
  return createHash('sha256').update(secret).digest('base64url')
}

/** Manages the API keys of integrations. The list is replicated to every node, and holds only hashes. */
export class ApiKeys {
  readonly #settings: NodeApi['settings']
  readonly #signer: TokenSigner
  readonly #now: () => number
  readonly #logger: Logger
  #byHash: { readonly of: readonly ApiKey[]; readonly keys: ReadonlyMap<string, ApiKey> } = {
    of: [],
    keys: new Map(),
  }
  /** The ids of API keys that were used today, but whose day of last use is not yet written to the log. */
  readonly #used = new Set<string>()
  #isWriting = false

  /** `now` returns the calendar's time, so that a key expires on all nodes at once. */
  constructor(
    settings: NodeApi['settings'],
    { signer, now, logger }: { signer: TokenSigner; now: () => number; logger: Logger },
  ) {
    this.#settings = settings
    this.#signer = signer
    this.#now = now
    this.#logger = logger
  }

  list(): readonly ApiKey[] {
    return this.#settings.read(apiKeysSetting).value
  }

  isExpired({ ends }: Pick<ApiKey, 'ends'>): boolean {
    return ends !== null && Date.parse(ends) <= this.#now()
  }

  /** Returns the key with this secret, or null if it is unknown, revoked or expired. */
  find(secret: string): ApiKey | null {
    const keys = this.list()
    if (this.#byHash.of !== keys)
      this.#byHash = { of: keys, keys: new Map(keys.map((key) => [key.hash, key])) }
    const key = this.#byHash.keys.get(hashSecret(secret))
    return key === undefined || this.isExpired(key) ? null : key
  }

  /** Returns the UTC day of the key's last use, such as `2026-12-24`, or null if it was never used. */
  lastUsed({ id }: ApiKey): string | null {
    return this.#settings.read(apiKeyUsesSetting).value[id] ?? null
  }

  /** Records in the background that the key was used today. Costs one log entry per key and day. */
  recordUse({ id }: ApiKey): void {
    if (this.#settings.read(apiKeyUsesSetting).value[id] === this.today()) return
    this.#used.add(id)
    if (!this.#isWriting) void this.#writeUses()
  }

  /** Returns the current UTC day in the format of `lastUsed`. */
  today(): string {
    return new Date(this.#now()).toISOString().slice(0, 10)
  }

  async #writeUses(): Promise<void> {
    this.#isWriting = true
    try {
      while (this.#used.size > 0) {
        const today = [...this.#used].map((id) => [id, this.today()] as const)
        this.#used.clear()
        await this.#settings.update(apiKeyUsesSetting, (known) => {
          const all = { ...known, ...Object.fromEntries(today) }
          const ids = new Set(this.list().map(({ id }) => id))
          return Object.fromEntries(Object.entries(all).filter(([id]) => ids.has(id)))
        })
      }
    } catch (error) {
      // Failing to record an API key's use is harmless, because the key's next use records it again.
      if (isSoukError(error))
        this.#logger.debug(
          { reason: error.message },
          'failed to record the use of an API key; retrying at its next use',
        )
      else this.#logger.error({ err: error }, 'failed to record the use of an API key')
    } finally {
      this.#isWriting = false
    }
  }

  /**
   * Creates a key, or updates the role and expiry of the key with this name. The secret is derived from the idempotency key
   * `requestKey`, so a retry returns the same secret.
   * @throws `conflict` if `isNew` is set and the name is taken, or at `keysMax`. `invalid-request` for an expiry in the
   * past. `forbidden` if the key would outlive its creator's key. Also the errors of a log proposal.
   */
  async put(
    { name, role, ends }: Pick<ApiKey, 'name' | 'role' | 'ends'>,
    creator: Staff,
    { requestKey = randomUUID(), isNew = false }: { requestKey?: string | undefined; isNew?: boolean } = {},
  ): Promise<PutKeyResult> {
    requireExpiryWithin(creator, ends)
    if (this.isExpired({ ends })) throw new SoukError('invalid-request', 'the expiry is in the past')
    const id = randomUUID()
    const createdAt = new Date(this.#now()).toISOString()
    const hash = hashSecret(this.#deriveSecrets(id, requestKey)[0] ?? '')
    const byPerson = creator.kind === 'person' ? creator.id : undefined
    const fresh: ApiKey = { id, name, role, hash, by: creator.name, byPerson, createdAt, ends }
    const keys = await this.#settings.update(apiKeysSetting, (known) => {
      const former = known.find((key) => key.name === name)
      if (former !== undefined) {
        if (isNew && this.#recoverSecret(former, requestKey) === null)
          throw new SoukError('conflict', `${name} has a key already`)
        return known.map((key) => (key === former ? { ...key, role, ends } : key))
      }
      if (known.length >= keysMax)
        throw new SoukError('conflict', `there are ${keysMax} keys already; revoke some`)
      return [...known, fresh]
    })
    const key = keys.find((one) => one.name === name) ?? fresh
    return { key, secret: this.#recoverSecret(key, requestKey), isNew: key.id === id }
  }

  /** Returns the key's secret if the request with `requestKey` created it within `keyShownAgainMs`, otherwise null. */
  #recoverSecret({ id, hash, createdAt }: ApiKey, requestKey: string): string | null {
    if (this.#now() - Date.parse(createdAt) > keyShownAgainMs) return null
    return this.#deriveSecrets(id, requestKey).find((secret) => hashSecret(secret) === hash) ?? null
  }

  /** Revokes a key. Succeeds for an unknown name, so that a retry is idempotent. */
  async revoke(name: string): Promise<void> {
    await this.#settings.update(apiKeysSetting, (keys) => keys.filter((key) => key.name !== name))
  }

  /** Derives one possible API key secret from each of the cluster's signing keys. A new API key gets the first. */
  #deriveSecrets(id: string, requestKey: string): string[] {
    return this.#signer.sign('key', JSON.stringify([id, requestKey])).map((signature) => `souk_${signature}`)
  }
}

/** Throws `forbidden` if a new API key would expire later than the key of the staff member who creates it. */
function requireExpiryWithin({ ends: last }: Staff, ends: string | null): void {
  if (last === null || (ends !== null && Date.parse(ends) <= Date.parse(last))) return
  throw new SoukError('forbidden', `your own key expires at ${last}, and this key must not outlive it`)
}
