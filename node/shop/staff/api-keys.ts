import { hash } from 'node:crypto'
import type { Core } from '#node/core/core.ts'
import { formatInstant, parseInstant } from '#node/core/log/outcome.ts'
import type { Batch } from '#node/shop/records/batch.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { isSoukError, conflict, forbidden, requireFound, notFound } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { withValues } from '#util/message.ts'
import type { Staff } from '#util/staff.ts'
import { apiKeyRecords, apiKeyUseRecords, type ApiKey, type PutKeyResult } from './api-key.ts'
import { endAccess, findDependents, mayGrant, requireGrantor, type Dependents } from './grants.ts'
import { createUuid } from './ids.ts'

/** How long after an API key's creation a retry of that request still returns the key's secret. */
const keyShownAgainMs = 86_400_000

type PutOptions = {
  /**
   * Derives the possible secrets of the key with this id from the request: one secret for each of the
   * cluster's signing keys. A new key gets the first. A retry of the request must derive the same secrets, so
   * that it can return the key's secret again.
   */
  readonly deriveSecrets: (id: string) => string[]
  readonly isNew?: boolean | undefined
}

function hashSecret(secret: string): string {
  return hash('sha256', secret, 'base64url')
}

/**
 * Manages the API keys of integrations. The keys are replicated to every node. Only a hash of each key's
 * secret is stored.
 */
export class ApiKeys {
  readonly #core: Core
  readonly #records: RecordService
  readonly #byHash = new WeakMap<object, ReadonlyMap<string, ApiKey>>()
  /** The ids of API keys that were used today, but whose day of last use is not yet written to the log. */
  readonly #used = new Set<string>()
  #isWriting = false

  constructor(core: Core, records: RecordService) {
    this.#core = core
    this.#records = records
  }

  /**
   * Returns the cluster's calendar time instead of this host's clock, so that a key expires on all nodes at
   * once.
   */
  #now(): number {
    return this.#core.clusterTime.calendarMs()
  }

  list(): readonly ApiKey[] {
    return this.#records.list(apiKeyRecords)
  }

  isExpired({ ends }: Pick<ApiKey, 'ends'>): boolean {
    return ends !== null && parseInstant(ends) <= this.#now()
  }

  /** Returns the key with this secret, or null if it is unknown, revoked or expired. */
  find(secret: string): ApiKey | null {
    const keys = this.list()
    const byHash = this.#byHash.getOrInsertComputed(
      keys,
      () => new Map(keys.map((item) => [item.hash, item])),
    )
    const key = byHash.get(hashSecret(secret))
    return key === undefined || this.isExpired(key) ? null : key
  }

  /** Returns the UTC day of the key's last use, such as `2026-12-24`, or null if it was never used. */
  lastUsed({ id }: ApiKey): string | null {
    return this.#records.find(apiKeyUseRecords, id)?.value.day ?? null
  }

  /** Records in the background that the key was used today. Costs one log entry per key and day. */
  recordUse(key: ApiKey): void {
    if (this.lastUsed(key) === this.today()) return
    this.#used.add(key.id)
    if (!this.#isWriting) void this.#writeUses()
  }

  /** Returns the current UTC day in the format of `lastUsed`. */
  today(): string {
    return formatInstant(this.#now()).slice(0, 10)
  }

  async #writeUses(): Promise<void> {
    const { logger } = this.#core
    this.#isWriting = true
    try {
      while (this.#used.size > 0) {
        const used = new Set(this.#used)
        this.#used.clear()
        await this.#records.write((batch) => {
          for (const { id } of this.list())
            if (used.has(id)) batch.put(apiKeyUseRecords, { id, day: this.today() })
        })
      }
    } catch (error) {
      // Failing to record an API key's use is harmless, because the key's next use records it again.
      if (isSoukError(error))
        logger.debug(
          { reason: error.message },
          'failed to record the use of an API key; retrying at its next use',
        )
      else logger.error({ err: error }, 'failed to record the use of an API key')
    } finally {
      this.#isWriting = false
    }
  }

  /**
   * Creates a key, or updates the role and expiry of the key with this name.
   *
   * An update also limits the key's dependents (the keys and invitations that it granted): they must not
   * outlive it, and they are revoked if its new role may not grant access.
   *
   * @throws `conflict` if `isNew` is set and the name is taken, or at 500 keys. `invalid-request` for an
   * expiry in the past. `forbidden` if the key would outlive its creator's key. Also the errors of a log
   * proposal.
   */
  async put(
    { name, role, ends }: Pick<ApiKey, 'name' | 'role' | 'ends'>,
    creator: Staff,
    { deriveSecrets, isNew = false }: PutOptions,
  ): Promise<PutKeyResult> {
    requireExpiryWithin(creator, ends)
    if (this.isExpired({ ends })) throw invalidRequest('the expiry is in the past')
    const id = createUuid(this.#core)
    const fresh = {
      id,
      name,
      hash: hashSecret(deriveSecrets(id)[0] ?? ''),
      by: creator.name,
      byPerson: creator.kind === 'person' ? creator.id : undefined,
      grantedBy: creator.kind === 'key' ? [creator.id] : undefined,
      createdAt: formatInstant(this.#now()),
    }
    const { value: key } = await this.#records.write((batch) => {
      requireGrantor(this.#records, creator)
      const former = batch.get(apiKeyRecords, name)
      if (former !== undefined && isNew && this.#recoverSecret(former, deriveSecrets) === null)
        throw conflict(withValues('{name} has a key already', { name }))
      if (former === undefined) return batch.put(apiKeyRecords, { ...fresh, role, ends })
      // Record who changed this key's role or extended its life, so that revoking them also ends this key.
      // Otherwise a stolen key could promote a second key, which would outlive the revocation.
      const isGranted =
        creator.kind !== 'admin-token' && (role !== former.role || outlasts(ends, former.ends))
      const grantedBy = isGranted ? [...new Set(former.grantedBy).add(creator.id)] : former.grantedBy
      const changed = { ...former, role, ends, grantedBy }
      this.#limitDependents(batch, changed)
      return batch.put(apiKeyRecords, changed)
    })
    return { key, secret: this.#recoverSecret(key, deriveSecrets), isNew: key.id === id }
  }

  /** Returns the key's secret if this request created it within `keyShownAgainMs`, otherwise null. */
  #recoverSecret(key: ApiKey, deriveSecrets: PutOptions['deriveSecrets']): string | null {
    if (this.#now() - parseInstant(key.createdAt) > keyShownAgainMs) return null
    return deriveSecrets(key.id).find((secret) => hashSecret(secret) === key.hash) ?? null
  }

  #limitDependents(batch: Batch, { id, role, ends }: ApiKey): void {
    const { keys, invited } = this.findDependents({ kind: 'key', id })
    if (!mayGrant(role)) return endAccess(batch, { keys, invited })
    if (ends === null) return
    endAccess(batch, { keys: [], invited })
    for (const key of keys) if (outlasts(key.ends, ends)) batch.put(apiKeyRecords, { ...key, ends })
  }

  /**
   * Returns the keys and invitations that are revoked along with `grantor`. For a key, that happens when it
   * is revoked. For a person, it happens when they stop being an owner or have their login reset.
   */
  findDependents(grantor: Pick<Staff, 'kind' | 'id'>): Dependents {
    return findDependents(this.#records, grantor)
  }

  /**
   * Transfers a key to `by`, as if they had created it. Revoking the people or keys that granted it earlier
   * then no longer revokes this key.
   *
   * @throws `not-found`, or `forbidden` if `by` is a key
   */
  async adopt(name: string, by: Staff): Promise<void> {
    await this.#records.write((batch) => {
      requireGrantor(this.#records, by)
      const key = requireFound(batch.get(apiKeyRecords, name), 'there is no such API key')
      if (by.kind === 'key') throw forbidden('only an owner or the admin token can do this')
      const byPerson = by.kind === 'person' ? by.id : undefined
      batch.put(apiKeyRecords, { ...key, by: by.name, byPerson, grantedBy: undefined })
    })
  }

  /**
   * Revokes a key and its dependents.
   * @throws `not-found`
   */
  async revoke(name: string): Promise<void> {
    await this.#records.write((batch) => {
      const key = batch.get(apiKeyRecords, name)
      if (key === undefined) throw notFound('there is no such API key')
      const { keys, invited } = this.findDependents({ kind: 'key', id: key.id })
      endAccess(batch, { keys: [key, ...keys], invited })
    })
  }
}

/** Returns whether the expiry `ends` is later than `other`. Null means that there is no expiry. */
function outlasts(ends: string | null, other: string | null): boolean {
  return other !== null && (ends === null || parseInstant(ends) > parseInstant(other))
}

/**
 * Throws `forbidden` if the caller uses an API key that expires, and the new key's expiry `ends` would be
 * later.
 */
function requireExpiryWithin({ ends: last }: Staff, ends: string | null): void {
  if (last === null || !outlasts(ends, last)) return
  throw forbidden(
    withValues('your own key expires at {time}, and this key must not outlive it', { time: last }),
  )
}
