import { hash } from 'node:crypto'
import type { PasswordHasher } from '../../../node/util/clock.ts'
import type { MemberId } from '../../../node/util/ids.ts'

/** Replaces scrypt, which would dominate the run time. */
export const quickHasher: PasswordHasher = {
  hash: async (password) => `quick$${password}`,
  verify: async (password, hash) => hash === `quick$${password}`,
}

/** Returns a fake signature of `text` by a member, without the cost of public-key cryptography. */
export function signAs({ memberId }: { memberId: MemberId }, text: string): string {
  return hash('sha256', `${memberId} ${text}`)
}
