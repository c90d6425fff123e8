import { z } from 'zod'
import { text, userIdSchema } from '../../util/id-schemas.ts'
import type { BodiesOf, CommandRules } from '../../core/log/commands.ts'
import { accountRecordSchema, savedAddressSchema, revokedTokenSchema, revokedTokensMax } from './account.ts'
import type { AccountRows } from './accounts-table.ts'
import {
  applyAccountCreate,
  applyAccountDelete,
  applyAccountLogout,
  applyAccountPassword,
  applyAddressDelete,
  applyAddressSave,
  applyGuestLink,
  applyPasswordResetRequest,
  applyTokensRevoke,
} from './apply.ts'

const bodies = {
  'account.create': z.object({ account: accountRecordSchema }),
  /** `previousHash` is the hash that the current password was verified against (compare-and-set). */
  'account.password': z.object({
    user: userIdSchema,
    previousHash: text().max(300),
    passwordHash: text().max(300),
  }),
  'account.delete': z.object({ user: userIdSchema, previousHash: text().max(300) }),
  /** A password reset request. The account may not exist. */
  'account.password-forgotten': z.object({ user: userIdSchema }),
  /** Revokes all sessions of the account. */
  'account.log-off': z.object({ user: userIdSchema }),
  'address.save': z.object({ user: userIdSchema, address: savedAddressSchema }),
  'address.delete': z.object({ user: userIdSchema, id: savedAddressSchema.shape.id }),
  /** Links a guest to an account, which then owns the guest's orders. */
  'guest.adopt': z.object({ guest: userIdSchema, account: userIdSchema }),
  'tokens.revoke': z.object({ tokens: z.array(revokedTokenSchema).min(1).max(revokedTokensMax) }),
}

declare module '../../core/log/commands.ts' {
  interface Commands extends BodiesOf<typeof bodies> {}
}

/** The log commands of accounts, sessions and addresses. */
export const accountCommands: CommandRules<keyof typeof bodies, AccountRows> = {
  'account.create': {
    level: 1,
    body: bodies['account.create'],
    apply: (rows, { account }) => applyAccountCreate(rows, account),
    isRepeatableForDay: true,
  },
  'account.password': {
    level: 1,
    body: bodies['account.password'],
    apply: (rows, body, { index }) => applyAccountPassword(rows, body, index),
  },
  'account.password-forgotten': {
    level: 8,
    body: bodies['account.password-forgotten'],
    apply: (rows, { user }) => applyPasswordResetRequest(rows, user),
  },
  'account.delete': {
    level: 1,
    body: bodies['account.delete'],
    apply: (rows, body, { index }) => applyAccountDelete(rows, body, index),
  },
  'account.log-off': {
    level: 4,
    body: bodies['account.log-off'],
    apply: (rows, { user }, { index }) => applyAccountLogout(rows, user, index),
  },
  'address.save': {
    level: 7,
    body: bodies['address.save'],
    apply: (rows, { user, address }) => applyAddressSave(rows, user, address),
  },
  'address.delete': {
    level: 7,
    body: bodies['address.delete'],
    apply: (rows, { user, id }) => applyAddressDelete(rows, user, id),
  },
  'guest.adopt': {
    level: 7,
    body: bodies['guest.adopt'],
    apply: (rows, { guest, account }) => applyGuestLink(rows, guest, account),
  },
  'tokens.revoke': {
    level: 4,
    body: bodies['tokens.revoke'],
    apply: (rows, { tokens }, { index }) => applyTokensRevoke(rows, tokens, index),
  },
}
