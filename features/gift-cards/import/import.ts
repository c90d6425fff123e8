/** Compares the cards of a file with the shop's, and issues those that are new. */

import { chunk } from 'es-toolkit/array'
import { digestCode } from '#features/gift-cards/codes.ts'
import { batchMax, type CodeDigest, type GiftCard } from '#features/gift-cards/node/gift-card.ts'
import { giftCardsOf } from '#features/gift-cards/service.ts'
import type { AppContext } from '#http/core/context.ts'
import { ignoreNotFound } from '#util/errors.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import { findCountingCodes } from './counting-codes.ts'
import { refuseLine, type FileCard } from './file.ts'

/**
 * What an import does with a row:
 * - `created`: a new card with the file's code. `mailed`: a new card, whose new code is sent by email.
 * - `unchanged`: the shop has the card. `different`: it has the card with another balance, which stays.
 * - `skipped`: the card is spent, disabled or expired.
 * - `erased`: the card needs a new code, but its holder's address was erased.
 */
export const rowOutcomes = ['created', 'mailed', 'unchanged', 'different', 'skipped', 'erased'] as const

/** A row, and what the import does with it. */
export type ImportedRow = FileCard & {
  readonly outcome: (typeof rowOutcomes)[number]
  /** What is stored of `typedCode`. */
  readonly digest: CodeDigest | undefined
  /** The shop's card. An older voter does not send it. */
  readonly known: GiftCard | undefined
}

/** Returns whether the import issues a card for a row. */
export const isNew = ({ outcome }: ImportedRow): boolean => outcome === 'created' || outcome === 'mailed'

/** Returns whether a row agrees with the shop's card, as that is now or as it was issued. */
function agrees({ balance }: FileCard, known: GiftCard): boolean {
  if (balance === null) return known.balance === 0
  return balance.currency === known.currency && [known.amount, known.balance].includes(balance.amount)
}

/** Returns the card that a row of the shop's own export names. Importing that row would double the card. */
async function findExported(shop: AppContext, { id }: FileCard): Promise<GiftCard | undefined> {
  const { data } = orderIdSchema.safeParse(id)
  return (data && (await giftCardsOf(shop).get(data).catch(ignoreNotFound))) ?? undefined
}

/** Decides what to do with up to `batchMax` rows. A row whose address was erased loses its `email`. */
async function planBatch(shop: AppContext, batch: readonly FileCard[]): Promise<ImportedRow[]> {
  // Hash one code at a time, so that logins don't wait for the thread pool.
  const digests = await Array.fromAsync(batch, async ({ typedCode }) =>
    typedCode === undefined ? undefined : (await digestCode(typedCode))!,
  )
  // Look up the ended cards too, with any amount. And look up a mask, in case the shop has it as a code.
  const anyBalance = { amount: 1, currency: shop.node.currency.own().code }
  const found = await giftCardsOf(shop).previewIssue({
    origin: 'imported',
    cards: batch.map(({ balance, reference }, at) => ({
      ...(balance ?? anyBalance),
      reference,
      code: digests[at],
    })),
  })
  const erased = await shop.node.erasures.findErased(batch.flatMap(({ email }) => email ?? []))
  return await Array.fromAsync(batch, async (card, at): Promise<ImportedRow> => {
    const known = found[at]!.card ?? (await findExported(shop, card))
    const email = erased.has(card.email ?? '') ? undefined : card.email
    const decide = (): ImportedRow['outcome'] => {
      // Without a code or an id, an ended card may just have the same holder as the card that was found.
      const isIdentified = card.balance !== null || card.code !== undefined || card.id !== ''
      if (known !== undefined && isIdentified && !agrees(card, known)) return 'different'
      if (card.balance === null) return 'skipped'
      if (known !== undefined || found[at]!.outcome === 'repeated') return 'unchanged'
      if (found[at]!.outcome === 'conflict') return 'different'
      if (card.code !== undefined) return 'created'
      return email === undefined ? 'erased' : 'mailed'
    }
    return { ...card, email, known, digest: digests[at], outcome: decide() }
  })
}

/**
 * Returns what importing the cards would do, and changes nothing.
 * @throws `invalid-request` if a new card can't be imported, `no-primary`
 */
export async function planImport(shop: AppContext, cards: readonly FileCard[]): Promise<ImportedRow[]> {
  const rows: ImportedRow[] = []
  for (const batch of chunk(cards, batchMax)) rows.push(...(await planBatch(shop, batch)))
  // The code of a spent card gives its series away too.
  const counting = await findCountingCodes(new Set(cards.flatMap(({ code }) => code ?? [])))
  for (const { outcome, code, line } of rows) {
    if (outcome === 'created' && counting.has(code!))
      throw refuseLine(
        line,
        'the codes count up, so whoever has one can guess the others; delete the codes of these cards and give each an email address for a new code, or give them random codes',
      )
    if (outcome === 'mailed' && !shop.node.mail.isConfigured())
      throw refuseLine(line, 'this card needs a new code by email, so set up email first')
  }
  return rows
}

/**
 * Issues the new cards of a plan, and returns what has become of each row. No card is issued twice, so an import
 * that has failed halfway can be repeated.
 * @throws `no-primary`, `outcome-unknown`
 */
export async function runImport(
  shop: AppContext,
  by: string,
  plan: readonly ImportedRow[],
): Promise<ImportedRow[]> {
  const overtaken = new Map<ImportedRow, ImportedRow['outcome']>()
  for (const batch of chunk(plan.filter(isNew), batchMax)) {
    const cards = batch.map(({ balance, reference, outcome, digest, email }) => ({
      ...balance!,
      reference,
      code: outcome === 'created' ? digest : undefined,
      recipient: email === undefined ? undefined : { email },
    }))
    const results = await giftCardsOf(shop).issue({ origin: 'imported', by, cards })
    // Another import may have issued a card since the plan.
    for (const [at, { outcome }] of results.entries())
      if (outcome !== 'created') overtaken.set(batch[at]!, outcome === 'repeated' ? 'unchanged' : 'different')
  }
  return plan.map((row) => ({ ...row, outcome: overtaken.get(row) ?? row.outcome }))
}

/** Returns the numbers of an import's report. `created` includes `mailed`, and `unchanged` includes `different`. */
export function countOutcomes(rows: readonly ImportedRow[]): Record<ImportedRow['outcome'], number> {
  const counts = { created: 0, mailed: 0, unchanged: 0, different: 0, skipped: 0, erased: 0 }
  for (const { outcome } of rows) counts[outcome] += 1
  return {
    ...counts,
    created: counts.created + counts.mailed,
    unchanged: counts.unchanged + counts.different,
  }
}
