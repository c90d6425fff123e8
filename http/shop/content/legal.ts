import type { LegalPageKind } from '../../../node/shop/content/legal.ts'

/** The name of each legal text in the admin. */
export const legalPageLabels: Readonly<Record<LegalPageKind, string>> = {
  imprint: 'Legal notice (imprint)',
  terms: 'Terms of service',
  privacy: 'Privacy policy',
  withdrawal: 'Withdrawal or return policy',
  shipping: 'Shipping policy',
  guarantee: 'Legal guarantee notice',
}

/** The path of the withdrawal function. */
export const withdrawPath = '/withdraw'
