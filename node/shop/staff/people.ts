import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import type { NodeApi } from '../../api.ts'
import type { Setting } from '../settings/setting.ts'
import { dayMs } from '../../util/durations.ts'
import { normalizeEmail } from '../../util/email.ts'
import { SoukError } from '../../util/errors.ts'
import { invalidField } from '../../util/field-errors.ts'
import { t } from '../../../http/core/ui/i18n/admin.ts'
import { jobRoles, type Staff } from '../../../http/core/auth/roles.ts'

/** The limit of people. They are stored in one setting, at about 400 bytes each, and as much again for a passkey. */
const peopleMax = 100
const invitationLifetimeMs = 7 * dayMs

const passkeySchema = z.object({
  /** The credential id and the COSE key, in base64url. */
  id: z.string(),
  publicKey: z.string(),
  counter: z.number(),
  name: z.string(),
  createdAt: z.string(),
})
/** A WebAuthn credential. */
export type Passkey = z.infer<typeof passkeySchema>

const personSchema = z.object({
  id: z.string(),
  name: z.string(),
  email: z.string(),
  role: z.enum(jobRoles),
  /** Sessions and links name the version at which they began, so a new version ends them all. */
  version: z.int(),
  /** Null until the invitation is accepted, and again after an owner's reset. */
  passwordHash: z.string().nullable(),
  passkeys: z.array(passkeySchema),
  /** The cluster time of the last WebAuthn challenge that the person used. Only later ones are accepted. */
  challengeAtMs: z.number(),
  /** A random id of the login that used it. */
  loginId: z.string().optional(),
  /** The link with which to choose a password. `by` is the id of the staff member who has seen it. */
  invitation: z.object({ by: z.string(), expiresAt: z.string() }).nullable(),
  /** When the person first chose a password. */
  joinedAt: z.string().nullable(),
})
/** A staff member as stored, with the password hash. */
export type Person = Readonly<z.infer<typeof personSchema>>
/** What an owner says about a person. */
export type PersonFields = Pick<Person, 'name' | 'email' | 'role'>

const directorySchema = z.object({
  people: z.array(personSchema),
  requiresPasskeys: z.boolean(),
  /** The cluster for which the list is known to be right. A restore or recovery starts another. */
  cluster: z.string(),
})
type Directory = z.infer<typeof directorySchema>

/** The people on the staff, and how they log in. */
export const staffSetting: Setting<Directory> = {
  name: 'staff',
  schema: directorySchema,
  initial: { people: [], requiresPasskeys: false, cluster: '' },
}

function isJoinedOwner({ role, joinedAt }: Person): boolean {
  return role === 'owner' && joinedAt !== null
}

function requirePerson({ people }: Directory, id: string): Person {
  const person = people.find((one) => one.id === id)
  if (person === undefined) throw new SoukError('not-found', t('there is no such staff member'))
  return person
}

/** @throws `forbidden` for a key that expires, because the access that it gives would outlast it */
function requireLasting({ ends }: Staff): void {
  if (ends !== null) throw new SoukError('forbidden', t('an API key that expires can’t give people access'))
}

/** Checks the rules that hold for every change of the list, and cancels the invitations of those who no longer may invite. */
function applyRules(before: readonly Person[], after: readonly Person[]): Person[] {
  const hasOwner = (people: readonly Person[], id?: string): boolean =>
    people.some((one) => one.id === id && one.role === 'owner')
  const isOwnerLeaving = before.some((one) => isJoinedOwner(one) && !hasOwner(after, one.id))
  if (isOwnerLeaving && !after.some(({ role, passwordHash }) => role === 'owner' && passwordHash !== null))
    throw new SoukError('conflict', t('the shop needs an owner; make somebody else an owner first'))
  if (new Set(after.map(({ email }) => normalizeEmail(email))).size < after.length)
    throw invalidField('email', t('a staff member already has this email address'))
  if (new Set(after.map(({ name }) => name.toLowerCase())).size < after.length)
    throw invalidField('name', t('a staff member already has this name'))
  if (after.length > peopleMax)
    throw new SoukError('conflict', t('a shop can have at most {count} staff members', { count: peopleMax }))
  const isCanceled = ({ invitation }: Person): boolean =>
    hasOwner(before, invitation?.by) && !hasOwner(after, invitation?.by)
  return after.map((person) => (isCanceled(person) ? { ...person, invitation: null } : person))
}

/**
 * The people who work in the admin. The list is one setting, so every node checks sessions locally, and each rule is checked
 * against the revision that a change replaces. All changes also throw the errors of a log proposal.
 */
export class People {
  readonly #node: NodeApi

  constructor(node: NodeApi) {
    this.#node = node
  }

  list(): readonly Person[] {
    return this.#read().people
  }

  find(id: string): Person | null {
    return this.list().find((person) => person.id === id) ?? null
  }

  /** @throws `not-found` */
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

  /** Returns whether the list comes from a restore or recovery, and so may have people who were removed since. */
  needsReview(): boolean {
    return this.list().length > 0 && this.#read().cluster !== this.#node.users.cluster()
  }

  /** Returns the revision of this node's list. */
  revision(): number {
    return this.#node.settings.read(staffSetting).revision
  }

  /** Adds a person with an invitation. @throws `invalid-request`, `conflict` or `forbidden` */
  async invite(fields: PersonFields, by: Staff): Promise<Person> {
    requireLasting(by)
    const person = { ...this.#create(fields), invitation: this.#createInvitation(by) }
    await this.#change(({ people }) => ({ people: [...people, person] }))
    return person
  }

  /** Adds the first owner, who needs no invitation. @throws `invalid-request`, `conflict` or `forbidden` */
  async createOwner(fields: Omit<PersonFields, 'role'>, passwordHash: string, by: Staff): Promise<Person> {
    requireLasting(by)
    const person = { ...this.#create({ ...fields, role: 'owner' }), passwordHash, joinedAt: this.now() }
    await this.#change(({ people }) => {
      if (people.some(isJoinedOwner)) throw new SoukError('conflict', t('the shop already has an owner'))
      return { people: [...people, person] }
    })
    return person
  }

  /** Changes a person's name or role. @throws `not-found`, `invalid-request`, `conflict` or `forbidden` */
  async update(id: string, fields: Partial<Omit<PersonFields, 'email'>>, by: Staff): Promise<Person> {
    if (fields.role !== undefined) requireLasting(by)
    return await this.#changePerson(id, () => fields)
  }

  /** Ends a person's password, passkeys, sessions and links, and invites them again. @throws `not-found`, `conflict` or `forbidden` */
  async reset(id: string, by: Staff): Promise<Person> {
    requireLasting(by)
    if (id === by.id) throw new SoukError('conflict', t('change your own login in your profile'))
    const cleared = { passwordHash: null, passkeys: [], invitation: this.#createInvitation(by) }
    return await this.#changePerson(id, ({ version }) => ({ ...cleared, version: version + 1 }))
  }

  /** Removes a person. Succeeds for an unknown id, so that a retry is idempotent. @throws `conflict` for the last owner */
  async remove(id: string): Promise<void> {
    await this.#change(({ people }) => ({ people: people.filter((person) => person.id !== id) }))
  }

  /** Changes the person's own credentials, unless their sessions have ended since `seen`. @throws `unauthorized` then */
  async changeOwn(seen: Person, change: (person: Person) => Partial<Person>): Promise<Person> {
    return await this.#changePerson(seen.id, (person, { requiresPasskeys }) => {
      if (person.version !== seen.version || (person.passwordHash ?? person.invitation) === null)
        throw new SoukError('unauthorized', t('your login has changed in the meantime; log in again'))
      const changed = change(person)
      if (requiresPasskeys && changed.passkeys?.length === 0)
        throw new SoukError('conflict', t('this shop requires a passkey; add another one first'))
      return changed
    })
  }

  /** @throws `conflict` unless passkeys are known to work: for the owner who asks, or for any owner if a key asks */
  async setRequiresPasskeys(requiresPasskeys: boolean, by: Staff): Promise<void> {
    await this.#change(({ people }) => {
      const owners = people.filter(({ id, role }) => (by.kind === 'person' ? id === by.id : role === 'owner'))
      if (requiresPasskeys && owners.every(({ passkeys }) => passkeys.length === 0))
        throw new SoukError('conflict', t('as an owner, add a passkey to your own profile first'))
      return { requiresPasskeys }
    })
  }

  /** Confirms the list after a restore or recovery. */
  async finishReview(): Promise<void> {
    await this.#change(() => ({ cluster: this.#node.users.cluster() }))
  }

  /** Returns the calendar's time, plus `laterMs`, in RFC 3339. */
  now(laterMs = 0): string {
    return new Date(this.#node.clusterTime.calendarMs() + laterMs).toISOString()
  }

  #read(): Directory {
    return this.#node.settings.read(staffSetting).value
  }

  #create(fields: PersonFields): Person {
    const credentials = { version: 0, passwordHash: null, passkeys: [], challengeAtMs: 0 }
    return { id: randomUUID(), ...fields, ...credentials, invitation: null, joinedAt: null }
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
    return await this.#node.settings.update(staffSetting, (before) => {
      const cluster = before.people.length === 0 ? this.#node.users.cluster() : before.cluster
      const after = { ...before, cluster, ...change(before) }
      return { ...after, people: applyRules(before.people, after.people) }
    })
  }
}
