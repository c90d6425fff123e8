import { z } from 'zod'
import { text, userIdSchema } from '../kit/id-schemas.ts'
import type { BodiesOf, CommandRules } from '../log/commands.ts'
import { accountRecordSchema, savedAddressSchema, revokedTokenSchema, revokedTokensMax } from './account.ts'
import type { AccountRows } from './accounts-table.ts'
import {
  applyAccountCreate,
  applyAccountDelete,
  applyAccountLogOff,
  applyAccountPassword,
  applyAddressDelete,
  applyAddressSave,
  applyGuestAdopt,
  applyPasswordForgotten,
  applyTokensRevoke,
} from './decide.ts'

/** Of addresses and adopted guests. */
export const belongingsLevel = 7
/** The feature level of the commands of `node/erasure/`. */
export const erasureLevel = 9

const bodies = {
  'account.create': z.object({ account: accountRecordSchema }),
  /** `previousHash`: the hash that the shopper's password was checked against. */
  'account.password': z.object({
    user: userIdSchema,
    previousHash: text().max(300),
    passwordHash: text().max(300),
  }),
  'account.delete': z.object({ user: userIdSchema, previousHash: text().max(300) }),
  /** Somebody asks for a new password. There may be no such account. */
  'account.password-forgotten': z.object({ user: userIdSchema }),
  /** Every session of the account ends. */
  'account.log-off': z.object({ user: userIdSchema }),
  'address.save': z.object({ user: userIdSchema, address: savedAddressSchema }),
  'address.delete': z.object({ user: userIdSchema, id: savedAddressSchema.shape.id }),
  /** The orders of the guest belong to the account from now on. */
  'guest.adopt': z.object({ guest: userIdSchema, account: userIdSchema }),
  'tokens.revoke': z.object({ tokens: z.array(revokedTokenSchema).min(1).max(revokedTokensMax) }),
}

declare module '../log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

export const accountCommands: CommandRules<keyof typeof bodies, AccountRows> = {
  'account.create': {
    level: 1,
    body: bodies['account.create'],
    decide: (rows, { account }) => applyAccountCreate(rows, account),
    isRepeatableForDay: true,
  },
  'account.password': {
    level: 1,
    body: bodies['account.password'],
    decide: (rows, body, { index }) => applyAccountPassword(rows, body, index),
  },
  'account.password-forgotten': {
    level: 8,
    body: bodies['account.password-forgotten'],
    decide: (rows, { user }) => applyPasswordForgotten(rows, user),
  },
  'account.delete': {
    level: 1,
    body: bodies['account.delete'],
    decide: (rows, body, { index }) => applyAccountDelete(rows, body, index),
  },
  'account.log-off': {
    level: 4,
    body: bodies['account.log-off'],
    decide: (rows, { user }, { index }) => applyAccountLogOff(rows, user, index),
  },
  'address.save': {
    level: belongingsLevel,
    body: bodies['address.save'],
    decide: (rows, { user, address }) => applyAddressSave(rows, user, address),
  },
  'address.delete': {
    level: belongingsLevel,
    body: bodies['address.delete'],
    decide: (rows, { user, id }) => applyAddressDelete(rows, user, id),
  },
  'guest.adopt': {
    level: belongingsLevel,
    body: bodies['guest.adopt'],
    decide: (rows, { guest, account }) => applyGuestAdopt(rows, guest, account),
  },
  'tokens.revoke': {
    level: 4,
    body: bodies['tokens.revoke'],
    decide: (rows, { tokens }, { index }) => applyTokensRevoke(rows, tokens, index),
  },
}
