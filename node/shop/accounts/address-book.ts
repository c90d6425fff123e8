import { z } from 'zod'
import { query } from '#node/core/module.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { userIdSchema } from '#util/id-schemas.ts'
import { isGuest, type UserId } from '#util/ids.ts'
import { addressesMax, savedAddressSchema, type SavedAddress } from './account.ts'
import type { AccountContext } from './accounts-table.ts'
import { saveAddress, deleteAddress } from './commands.ts'

const addressesQuery = query('addresses', {
  level: 1,
  request: z.object({ user: userIdSchema }),
  response: z.array(savedAddressSchema).max(addressesMax),
})

/**
 * The saved addresses of accounts, stored on voters. Every method can throw `no-primary` or
 * `outcome-unknown`.
 */
export function createAddressBook({ log, shop }: AccountContext) {
  const { addresses } = shop
  log.handleQuery(addressesQuery, ({ user }) => addresses.addresses(user))

  return {
    /** Returns the user's addresses; none for a guest. */
    async list(user: UserId): Promise<SavedAddress[]> {
      return isGuest(user) ? [] : await log.query(addressesQuery, { user })
    },

    /**
     * Inserts or replaces an address by id.
     * @throws `not-found` for a guest, `conflict` beyond `addressesMax`
     */
    async save(user: UserId, address: SavedAddress): Promise<void> {
      const parsed = savedAddressSchema.safeParse(address)
      // Validate before proposing: voters can't apply a log entry that does not parse.
      if (!parsed.success) throw invalidRequest('not a valid address')
      await log.submit(saveAddress, { user, address: parsed.data })
    },

    /** Deletes an address. Idempotent. */
    async delete(user: UserId, id: string): Promise<void> {
      await log.submit(deleteAddress, { user, id })
    },
  }
}
