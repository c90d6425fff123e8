import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import { ascending } from '#util/comparators.ts'
import { memberIdSchema, text } from '#util/id-schemas.ts'

/** The most names besides the domain and the admin's. */
export const aliasesMax = 4
/**
 * The most stored entries. There is room for two per name, because nodes may disagree about the names or the
 * CA during a rolling restart.
 */
const entriesMax = 2 * (2 + aliasesMax)

const ciphertexts = z.record(text(), text())

const reachSchema = z.object({
  /**
   * The number of addresses that answer the challenge, or the number of members in service if that is higher.
   * It can be higher behind a NAT that doesn't let hosts reach their own public address.
   */
  count: z.int(),
  /** Whether every address of the domain answers the challenge. */
  isComplete: z.boolean(),
})

const attemptSchema = z.object({
  /** Counts the attempts since the last success, from 1. */
  number: z.int(),
  /** The member that is ordering, or null once the attempt has failed. */
  member: memberIdSchema.nullable(),
  /** When the attempt started, or when it failed if it has. */
  atMs: z.number(),
  reach: reachSchema,
  /** The most recent error. It stays while the next attempt runs. */
  error: text().nullable(),
  retryAfterMs: z.number(),
  /**
   * The times of the most recent failed validations. A running attempt counts as failed until its outcome is
   * known.
   */
  failedValidationsAtMs: z.array(z.number()),
})

const entrySchema = z.object({
  name: text(),
  directoryUrl: text(),
  certificate: z
    .object({
      chain: text(),
      key: ciphertexts,
      notBeforeMs: z.number(),
      notAfterMs: z.number(),
      obtainedAtMs: z.number(),
      /** When an operator asked to replace the certificate. */
      withdrawnAtMs: z.number().optional(),
      /**
       * The window in which the CA wants the certificate to be renewed, and the random time that was chosen
       * within it.
       */
      window: z.object({ startMs: z.number(), endMs: z.number(), chosenMs: z.number() }).optional(),
      /** How many certificates in a row before this one were renewed early, at the CA's request. */
      earlyRenewals: z.int().optional(),
    })
    .nullable(),
  attempt: attemptSchema.nullable(),
})

const stateSchema = z.object({
  account: z.object({ key: ciphertexts, thumbprint: text() }).nullable(),
  entries: z.array(entrySchema),
})

/** The result of the self-check that predicts how many of the domain's addresses the CA can reach. */
export type Reach = z.infer<typeof reachSchema>
/** The latest attempt to order a certificate, unless it succeeded. */
export type Attempt = z.infer<typeof attemptSchema>
/** The certificate of one domain from one CA. */
export type Entry = z.infer<typeof entrySchema>
/** A certificate with its encrypted key, and what decides its renewal. */
export type StoredCertificate = NonNullable<Entry['certificate']>
/**
 * The cluster's ACME account, certificates and order attempts. Times are calendar times (cluster time plus
 * downtime).
 */
export type AcmeState = z.infer<typeof stateSchema>

/** The replicated ACME state. Its private keys are encrypted. */
export const acmeSetting: Setting<AcmeState> = {
  name: 'acme',
  isAudited: false,
  schema: stateSchema,
  initial: { account: null, entries: [] },
}

/** Returns the entry for a domain and a CA, or an empty one. */
export function findEntry({ entries }: AcmeState, name: string, directoryUrl: string): Entry {
  const found = entries.find((entry) => entry.name === name && entry.directoryUrl === directoryUrl)
  return found ?? { name, directoryUrl, certificate: null, attempt: null }
}

/**
 * Returns `state` with `entry` added or replaced. Over the limit, it drops an entry without a certificate
 * first.
 */
export function withEntry(state: AcmeState, entry: Entry): AcmeState {
  const replaced = findEntry(state, entry.name, entry.directoryUrl)
  const others = state.entries
    .filter((other) => other !== replaced)
    .toSorted(ascending(({ certificate }) => Number(certificate === null)))
  return { ...state, entries: [entry, ...others].slice(0, entriesMax) }
}
