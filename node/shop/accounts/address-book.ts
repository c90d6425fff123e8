import { z } from 'zod'
import { SoukError } from '../../util/errors.ts'
import { userIdSchema } from '../../util/id-schemas.ts'
import type { UserId } from '../../util/ids.ts'
import { isGuest } from '../../util/ids.ts'
import { addressesMax, savedAddressSchema } from './account.ts'
import type { SavedAddress } from './account.ts'
import type { AccountContext } from './context.ts'

declare module '../../core/log/reads.ts' {
  interface VoterQueries {
    addresses: { user: UserId }
  }
}

/** The saved addresses of accounts, stored on voters. Every method can throw `no-primary` or `outcome-unknown`. */
export class AddressBook {
  readonly #context: AccountContext

  constructor(context: AccountContext) {
    this.#context = context
    const { addresses } = context.stores.shop
    context.log.handleQuery('addresses', z.object({ user: userIdSchema }), ({ user }) =>
      addresses.addresses(user),
    )
  }

  /** Returns the user's addresses; none for a guest. */
  async list(user: UserId): Promise<SavedAddress[]> {
    const { log } = this.#context
    if (isGuest(user)) return []
    const found = await log.query({ kind: 'addresses', user })
    return z.array(savedAddressSchema).max(addressesMax).parse(found)
  }

  /** Inserts or replaces an address by id. @throws `not-found` for a guest, `conflict` beyond `addressesMax` */
  async save(user: UserId, address: SavedAddress): Promise<void> {
    const parsed = savedAddressSchema.safeParse(address)
    // Validate before proposing: voters can't apply a log entry that does not parse.
    if (!parsed.success) throw new SoukError('invalid-request', 'not a valid address')
    const { log } = this.#context
    await log.propose(log.freshCommandId(), { kind: 'address.save', user, address: parsed.data })
  }

  /** Deletes an address. Idempotent. */
  async delete(user: UserId, id: string): Promise<void> {
    const { log } = this.#context
    await log.propose(log.freshCommandId(), { kind: 'address.delete', user, id })
  }
}
