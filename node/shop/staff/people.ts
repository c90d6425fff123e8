import type { Core } from '#node/core/core.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import { dayMs } from '#util/durations.ts'
import { normalizeEmail } from '#util/email.ts'
import { SoukError, conflict, forbidden, requireFound, notFound } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import type { Staff } from '#util/staff.ts'
import { apiKeyRecords, type ApiKey } from './api-key.ts'
import { endAccess, findDependents, requireGrantor } from './grants.ts'
import { createUuid } from './ids.ts'
import { personRecords, staffSetting, type Person, type PersonFields, type StaffSettings } from './person.ts'

const invitationLifetimeMs = 7 * dayMs

/** The people, and how they log in. */
type Directory = StaffSettings & { readonly people: readonly Person[] }

function isJoinedOwner({ role, joinedAt }: Person): boolean {
  return role === 'owner' && joinedAt !== null
}

function requirePerson({ people }: Directory, id: string): Person {
  return requireFound(
    people.find((item) => item.id === id),
    'there is no such staff member',
  )
}

/**
 * Refuses to let an expiring API key give a person access, because that access would outlast the key.
 *
 * @throws `forbidden`
 */
function requireLasting({ ends }: Staff): void {
  if (ends !== null) throw forbidden('an API key that expires can’t give people access')
}

function hasOwner(people: readonly Person[], id: string): boolean {
  return people.some((one) => one.id === id && one.role === 'owner')
}

/**
 * Returns whether a person is an owner who, in the list `after`, is no longer an owner or has had their login
 * reset.
 */
function losesOwnership({ id, role, passwordHash }: Person, after: readonly Person[]): boolean {
  const isReset = passwordHash !== null && after.some((one) => one.id === id && one.passwordHash === null)
  return role === 'owner' && (isReset || !hasOwner(after, id))
}

/** Checks the rules that hold for every change of the list. */
function checkRules(before: readonly Person[], after: readonly Person[]): void {
  const isOwnerLeaving = before.some((one) => isJoinedOwner(one) && !hasOwner(after, one.id))
  if (isOwnerLeaving && !after.some(({ role, passwordHash }) => role === 'owner' && passwordHash !== null))
    throw conflict('the shop needs an owner; make somebody else an owner first')
  if (new Set(after.map(({ email }) => normalizeEmail(email))).size < after.length)
    throw invalidField('email', 'a staff member already has this email address')
  if (new Set(after.map(({ name }) => name.toLowerCase())).size < after.length)
    throw invalidField('name', 'a staff member already has this name')
}

type Needs = {
  readonly records: RecordService
  readonly settings: SettingsService
  readonly users: { cluster(): string }
}

/**
 * Manages the staff members who log in to the admin. Their list is replicated to every node, so sessions are
 * checked locally. A change commits only if the whole list is unchanged since it was read, so concurrent
 * changes can't break rules such as unique names. Every change can also throw the errors of a log proposal.
 */
export class People {
  readonly #core: Core
  readonly #needs: Needs

  constructor(core: Core, needs: Needs) {
    this.#core = core
    this.#needs = needs
  }

  list(): readonly Person[] {
    return this.#needs.records.list(personRecords)
  }

  find(id: string): Person | null {
    return this.list().find((item) => item.id === id) ?? null
  }

  /**
   * Returns the person with this id.
   *
   * @throws `not-found`
   */
  get(id: string): Person {
    return requirePerson(this.#read(), id)
  }

  findByEmail(email: string): Person | null {
    const wanted = normalizeEmail(email)
    return this.list().find((person) => normalizeEmail(person.email) === wanted) ?? null
  }

  hasOwner(): boolean {
    return this.list().some(isJoinedOwner)
  }

  requiresPasskeys(): boolean {
    return this.#read().requiresPasskeys
  }

  /** Returns whether the person lacks a passkey that the shop requires. */
  mustEnroll({ passkeys }: Person): boolean {
    return this.requiresPasskeys() && passkeys.length === 0
  }

  /**
   * Returns whether an owner still has to confirm the staff and the API keys after a restore or recovery. See
   * `review.ts`.
   */
  needsReview(): boolean {
    return this.#hasOldPeople() || this.listSuspendedKeys().length > 0
  }

  #hasOldPeople(): boolean {
    return this.list().length > 0 && this.#read().cluster !== this.#needs.users.cluster()
  }

  /** Returns the API keys that are refused until the review is finished. */
  listSuspendedKeys(): readonly ApiKey[] {
    const { suspendedKeys } = this.#read()
    const keys = this.#needs.records.list(apiKeyRecords)
    // If an earlier release has restored the shop, it is unknown which keys are old, so suspend all of them.
    if (suspendedKeys === undefined) return this.#hasOldPeople() ? keys : []
    return keys.filter(({ id }) => suspendedKeys.includes(id))
  }

  /** Returns the revision of this node's list. */
  revision(): number {
    const { records, settings } = this.#needs
    return Math.max(records.revision(personRecords), settings.read(staffSetting).revision)
  }

  /**
   * Adds a person with an invitation.
   * @throws `invalid-request`, `conflict` or `forbidden`
   */
  async invite(fields: PersonFields, by: Staff): Promise<Person> {
    requireLasting(by)
    const person = { ...this.#create(fields), invitation: this.#createInvitation(by) }
    await this.#change(({ people }) => {
      requireGrantor(this.#needs.records, by)
      return { people: [...people, person] }
    })
    return person
  }

  /**
   * Adds the first owner, who needs no invitation.
   * @throws `invalid-request`, `conflict` or `forbidden`
   */
  async createOwner(fields: Omit<PersonFields, 'role'>, passwordHash: string, by: Staff): Promise<Person> {
    requireLasting(by)
    const person = { ...this.#create({ ...fields, role: 'owner' }), passwordHash, joinedAt: this.now() }
    await this.#change(({ people }) => {
      requireGrantor(this.#needs.records, by)
      if (people.some(isJoinedOwner)) throw conflict('the shop already has an owner')
      return { people: [...people, person] }
    })
    return person
  }

  /**
   * Changes a person's name or role.
   * @throws `not-found`, `invalid-request`, `conflict` or `forbidden`
   */
  async update(id: string, fields: Partial<Omit<PersonFields, 'email'>>, by: Staff): Promise<Person> {
    if (fields.role !== undefined) requireLasting(by)
    return await this.#changePerson(id, () => {
      requireGrantor(this.#needs.records, by)
      return fields
    })
  }

  /**
   * Resets a person's login: removes their password and passkeys, ends their sessions and links, and invites
   * them again. If the person is an owner, the API keys and invitations that they granted are revoked too
   * (see `findDependents`), because their login may have been stolen.
   *
   * @throws `not-found`, `conflict` or `forbidden`
   */
  async reset(id: string, by: Staff): Promise<Person> {
    requireLasting(by)
    if (id === by.id) throw conflict('change your own login in your profile')
    const cleared = { passwordHash: null, passkeys: [], invitation: this.#createInvitation(by) }
    return await this.#changePerson(id, ({ version }) => {
      requireGrantor(this.#needs.records, by)
      // Refuse if the caller is an API key that this reset would revoke. Otherwise the new invitation would
      // outlive the key that created it.
      if (findDependents(this.#needs.records, { kind: 'person', id }).keys.some((key) => key.id === by.id))
        throw conflict('this reset would revoke your own key; take the key over first')
      return { ...cleared, version: version + 1 }
    })
  }

  /**
   * Removes a person.
   * @throws `not-found`, or `conflict` for the last owner
   */
  async remove(id: string): Promise<void> {
    await this.#change(({ people }) => {
      if (!people.some((person) => person.id === id)) throw notFound('there is no such staff member')
      return { people: people.filter((person) => person.id !== id) }
    })
  }

  /**
   * Changes a person's own credentials. `seen` is the person's data at the time when the request's session or
   * link was checked.
   *
   * @throws `unauthorized` if their sessions have been ended since then
   */
  async changeOwn(seen: Person, change: (person: Person) => Partial<Person>): Promise<Person> {
    return await this.#changePerson(seen.id, (person, { requiresPasskeys }) => {
      if (person.version !== seen.version || (person.passwordHash ?? person.invitation) === null)
        throw new SoukError('unauthorized', 'your login has changed in the meantime; log in again')
      const changed = change(person)
      if (requiresPasskeys && changed.passkeys?.length === 0)
        throw conflict('this shop requires a passkey; add another one first')
      return changed
    })
  }

  /**
   * Sets whether all staff must use a passkey. Turning this on needs an existing passkey as proof that
   * passkeys work, so that nobody gets locked out. The requesting owner must have one. If the request uses an
   * API key, any owner's passkey is enough.
   *
   * @throws `conflict` if there is no such passkey
   */
  async setRequiresPasskeys(requiresPasskeys: boolean, by: Staff): Promise<void> {
    await this.#change(({ people }) => {
      const owners = people.filter(({ id, role }) => (by.kind === 'person' ? id === by.id : role === 'owner'))
      if (requiresPasskeys && owners.every(({ passkeys }) => passkeys.length === 0))
        throw conflict('as an owner, add a passkey to your own profile first')
      return { requiresPasskeys }
    })
  }

  /**
   * Confirms the staff and the API keys after a restore or recovery.
   * @throws `forbidden` if a review is open, and `by` is neither a person nor the admin token
   */
  async finishReview(by: Staff): Promise<void> {
    if (this.needsReview() && by.kind !== 'person' && by.kind !== 'admin-token')
      throw forbidden('only an owner or the admin token can do this')
    await this.#change(() => ({ cluster: this.#needs.users.cluster(), suspendedKeys: undefined }))
  }

  /** Returns the cluster's calendar time plus `laterMs`, in RFC 3339. */
  now(laterMs = 0): string {
    return formatInstant(this.#core.clusterTime.calendarMs() + laterMs)
  }

  #read(): Directory {
    return { ...this.#needs.settings.read(staffSetting).value, people: this.list() }
  }

  #create(fields: PersonFields): Person {
    const credentials = { version: 0, passwordHash: null, passkeys: [], challengeAtMs: 0 }
    return { id: createUuid(this.#core), ...fields, ...credentials, invitation: null, joinedAt: null }
  }

  #createInvitation(by: Staff): Person['invitation'] {
    return { by: by.id, expiresAt: this.now(invitationLifetimeMs) }
  }

  async #changePerson(id: string, change: (person: Person, all: Directory) => Partial<Person>) {
    const changed = await this.#change((all) => {
      const person = requirePerson(all, id)
      return { people: all.people.map((one) => (one === person ? { ...one, ...change(one, all) } : one)) }
    })
    return requirePerson(changed, id)
  }

  async #change(change: (current: Directory) => Partial<Directory>): Promise<Directory> {
    const { records, settings, users } = this.#needs
    const { value } = await records.write((batch) => {
      const before = this.#read()
      const cluster = before.people.length === 0 ? users.cluster() : before.cluster
      const { people, ...own } = { ...before, cluster, ...change(before) }
      checkRules(before.people, people)
      for (const { id } of before.people)
        if (people.every((person) => person.id !== id)) batch.delete(personRecords, id)
      for (const person of people) if (!before.people.includes(person)) batch.put(personRecords, person)
      for (const { id } of before.people.filter((person) => losesOwnership(person, people)))
        endAccess(batch, findDependents(records, { kind: 'person', id }))
      settings.edit(batch, staffSetting, () => own)
      return { ...own, people }
    })
    return value
  }
}
