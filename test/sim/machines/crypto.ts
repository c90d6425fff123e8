import type { PasswordHasher } from '#util/clock.ts'

/** Replaces scrypt, which would dominate the run time. */
export const quickHasher: PasswordHasher = {
  hash: async (password) => `quick$${password}`,
  verify: async (password, hash) => hash === `quick$${password}`,
}
