import { SoukError } from '../../util/errors.ts'
import type { LogIndex, UserId } from '../../util/ids.ts'
import { accountRecordSchema } from './account.ts'
import { cleanEmail, type UserService } from './accounts.ts'
import { setEmail } from './commands.ts'

type EmailChange = { readonly user: UserId; readonly email: string; readonly password: string }

/** Changes the e-mail addresses of accounts. */
export class EmailChangeService {
  readonly #users: UserService

  constructor(users: UserService) {
    this.#users = users
  }

  /**
   * Changes the address, and revokes all sessions and reset links. Returns the `sessionsSince` for the next session token.
   * @throws `email-taken`, `too-many-requests`, and what `UserService.changePassword` throws
   */
  async change({ user, password, ...typed }: EmailChange): Promise<LogIndex> {
    const email = cleanEmail(typed.email)
    if (!accountRecordSchema.shape.email.safeParse(email).success)
      throw new SoukError('invalid-request', 'not a valid e-mail address')
    const previousHash = await this.#users.verifyPassword(user, password)
    return await this.#users.endSessions(setEmail, { user, previousHash, email })
  }
}
