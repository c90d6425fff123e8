/** The people on the staff, as they are stored. */

import { z } from 'zod'
import { defineRecords } from '#node/shop/records/kind.ts'
import type { Setting } from '#node/shop/settings/setting.ts'
import { text } from '#util/id-schemas.ts'
import { jobRoles } from '#util/staff.ts'

const passkeySchema = z.object({
  /** The credential id and the COSE key, in base64url. */
  id: text(),
  publicKey: text(),
  counter: z.number(),
  /** The host name for which it was created. Absent if that was not recorded. */
  rpId: text().optional(),
  name: text(),
  createdAt: text(),
})
/** A WebAuthn credential. */
export type Passkey = z.infer<typeof passkeySchema>

const personSchema = z.object({
  id: text(),
  name: text(),
  email: text(),
  role: z.enum(jobRoles),
  /**
   * Each session and link contains the version at which it was issued, so incrementing the version
   * invalidates them all.
   */
  version: z.int(),
  /** Null until the invitation is accepted, and again after an owner has reset this person's login. */
  passwordHash: text().nullable(),
  passkeys: z.array(passkeySchema),
  /** The cluster time of the last WebAuthn challenge that the person used. Only later ones are accepted. */
  challengeAtMs: z.number(),
  /** A random id of the login that used that challenge. */
  loginId: text().optional(),
  /**
   * The pending invitation: a link with which the person chooses a password. `by` is the id of the staff
   * member who created the link, and therefore knows it.
   */
  invitation: z.object({ by: text(), expiresAt: text() }).nullable(),
  /** When the person first chose a password. */
  joinedAt: text().nullable(),
})
/** A staff member as stored, with the password hash. */
export type Person = Readonly<z.infer<typeof personSchema>>
/** The fields of a person that an owner enters. */
export type PersonFields = Pick<Person, 'name' | 'email' | 'role'>

/** The people on the staff. */
export const personRecords = defineRecords({
  name: 'staff',
  noun: 'staff',
  plural: 'staff members',
  schema: personSchema,
  idField: 'id',
  countMax: 100,
  secretFields: ['password'],
  // Audit only these fields. Those that change with every login, such as passkey counters, are left out.
  toAudited: ({ name, email, role, passwordHash, passkeys, invitation }: Person) => ({
    subject: name,
    fields: {
      name,
      email,
      role,
      password: passwordHash,
      passkeys: passkeys.length || null,
      invitation: invitation?.expiresAt ?? null,
    },
  }),
})

const staffSchema = z.object({
  requiresPasskeys: z.boolean(),
  /**
   * The prefix of the cluster id for which the list of people was last confirmed. A restore or recovery
   * changes the cluster id, so the list then needs a review.
   */
  cluster: text(),
  /**
   * The ids of the API keys that the latest restore or recovery has suspended, until the review is finished.
   * Settings from below feature level 3 lack them.
   */
  suspendedKeys: z.array(text()).optional(),
})
/** The settings that apply to all staff members. */
export type StaffSettings = z.infer<typeof staffSchema>

/** How people log in, and whether their list has been reviewed. */
export const staffSetting: Setting<StaffSettings> = {
  name: 'staff',
  schema: staffSchema,
  initial: { requiresPasskeys: false, cluster: '' },
  toAudited: ({ requiresPasskeys }) => ({ requiresPasskeys }),
}
