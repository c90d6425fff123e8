import { z } from 'zod'
import { boundedText, nonEmptyText } from './id-schemas.ts'

/** The account that a transfer goes to. `iban` has no spaces, and `bic` and `bank` may be empty. */
export const bankAccountSchema = z.object({
  holder: nonEmptyText(70),
  iban: nonEmptyText(34),
  bic: boundedText(11),
  bank: boundedText(100),
})
/** The account that a transfer goes to. */
export type BankAccount = z.infer<typeof bankAccountSchema>
