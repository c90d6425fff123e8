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
  /** Sessions and links name the version at which they began, so a new version ends them all. */
  version: z.int(),
  /** Null until the invitation is accepted, and again after an owner's reset. */
  passwordHash: text().nullable(),
  passkeys: z.array(passkeySchema),
  /** The cluster time of the last WebAuthn challenge that the person used. Only later ones are accepted. */
  challengeAtMs: z.number(),
  /** A random id of the login that used it. */
  loginId: text().optional(),
  /** The link with which to choose a password. `by` is the id of the staff member who has seen it. */
  invitation: z.object({ by: text(), expiresAt: text() }).nullable(),
  /** When the person first chose a password. */
  joinedAt: text().nullable(),
})
/** A staff member as stored, with the password hash. */
export type Person = Readonly<z.infer<typeof personSchema>>
/** What an owner says about a person. */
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
  // What a login changes is left out.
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
  /** The cluster for which the list is known to be right. A restore or recovery starts another. */
  cluster: text(),
})
/** What holds for all people. */
export type StaffSettings = z.infer<typeof staffSchema>

/** How people log in, and whether their list has been reviewed. */
export const staffSetting: Setting<StaffSettings> = {
  name: 'staff',
  schema: staffSchema,
  initial: { requiresPasskeys: false, cluster: '' },
  toAudited: ({ requiresPasskeys }) => ({ requiresPasskeys }),
}
