import { msg } from '#http/core/ui/i18n/admin.ts'
import type { LegalPageKind } from '#node/shop/content/legal.ts'

/** The name of each legal text in the admin. Pass it to `t`. */
export const legalPageLabels: Readonly<Record<LegalPageKind, string>> = {
  imprint: msg('Legal notice (imprint)'),
  terms: msg('Terms of service'),
  privacy: msg('Privacy policy'),
  withdrawal: msg('Withdrawal or return policy'),
  shipping: msg('Shipping policy'),
  guarantee: msg('Legal guarantee notice'),
}
