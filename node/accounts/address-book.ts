/** The addresses that accounts have saved. Voters keep them, and they go with the account. */
import { z } from 'zod'
import { Fault } from '../kit/faults.ts'
import { userIdSchema } from '../kit/id-schemas.ts'
import type { UserId } from '../kit/ids.ts'
import { isGuest } from '../kit/ids.ts'
import { lowestLevel } from '../log/commands.ts'
import { addressesMax, savedAddressSchema } from './account.ts'
import type { SavedAddress } from './account.ts'
import { belongingsLevel } from './commands.ts'
import type { AccountContext } from './context.ts'

declare module '../log/reads.ts' {
  interface VoterQueries {
    addresses: { user: UserId }
  }
}

/** Each method may fail with `no-primary` and `outcome-unknown`. */
export class AddressBook {
  readonly #context: AccountContext

  constructor(context: AccountContext) {
    this.#context = context
    const { belongings } = context.stores.shop
    context.log.answer('addresses', z.object({ user: userIdSchema }), ({ user }) =>
      belongings.addresses(user),
    )
  }

  /** Empty for a guest. */
  async list(user: UserId): Promise<SavedAddress[]> {
    const { log, members } = this.#context
    // An earlier release doesn't know the question.
    if (isGuest(user) || lowestLevel(members.list()) < belongingsLevel) return []
    const found = await log.query({ kind: 'addresses', user })
    return z.array(savedAddressSchema).max(addressesMax).parse(found)
  }

  /** Adds it, or replaces the one with its id. Faults `not-found` for a guest, `conflict` when there are too many. */
  async save(user: UserId, address: SavedAddress): Promise<void> {
    const parsed = savedAddressSchema.safeParse(address)
    // Voters can't apply a log entry that does not parse, so it must not get there.
    if (!parsed.success) throw new Fault('invalid-request', 'not a valid address')
    const { log } = this.#context
    await log.run(log.freshCommandId(), { kind: 'address.save', user, address: parsed.data })
  }

  /** Also when there is none. */
  async delete(user: UserId, id: string): Promise<void> {
    const { log } = this.#context
    await log.run(log.freshCommandId(), { kind: 'address.delete', user, id })
  }
}
