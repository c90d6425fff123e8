import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/** The account that a transfer goes to. `iban` has no spaces, and `bic` and `bank` may be empty. */
export const bankAccountSchema = z.object({
  holder: text().min(1).max(70),
  iban: text().min(1).max(34),
  bic: text().max(11),
  bank: text().max(100),
})
/** The account that a transfer goes to. */
export type BankAccount = z.infer<typeof bankAccountSchema>
