/** The buyer's company, VAT ID and billing address, in forms and on pages. */

import { html } from 'hono/html'
import { pickAddress, type Contact } from '#crdt/order-details.ts'
import { warningNotice } from '#http/core/ui/components.ts'
import {
  checkbox,
  field,
  hasErrors,
  type Errors,
  type FormState,
  type FormValues,
} from '#http/core/ui/forms/fields.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { addressFields, addressLines, addressToFormValues, validateAddress } from './address.ts'
import { isVatIdSuspect, normalizeVatId } from './vat-id.ts'

/** The fields of a contact that only invoices need. */
export type Billing = Pick<Contact, 'company' | 'vatId' | 'billingAddress'>

const companyLengthMax = 100

/**
 * Validates a form's company, VAT ID and billing address, and returns their values and errors. `country` is
 * the shipping address's country. It supplies a missing VAT ID prefix if there is no billing address.
 */
export function validateBilling(
  i18n: I18n,
  typed: FormValues,
  country?: string,
): { billing: Billing; errors: Errors } {
  const other = typed['hasBilling'] ? validateAddress(i18n, typed, { isBilling: true }) : null
  const company = typed['company']?.replaceAll(/\s+/g, ' ').trim() || undefined
  const typedVatId = typed['vatId']?.trim() || undefined
  const vatId = typedVatId && normalizeVatId(typedVatId, other?.address.country ?? country)
  const isTooLong = (company?.length ?? 0) > companyLengthMax
  return {
    billing: omitUndefined({ company, vatId: vatId ?? undefined, billingAddress: other?.address }),
    errors: {
      ...(isTooLong && { company: i18n.t('address.tooLong', { length: companyLengthMax }) }),
      ...(vatId === null && { vatId: i18n.t('billing.vatIdWrong') }),
      ...other?.errors,
    },
  }
}

/** Converts the billing fields of a contact to form field values. */
export function billingToFormValues({ company, vatId, billingAddress }: Billing): FormValues {
  const address = billingAddress && { hasBilling: 'on', ...addressToFormValues(billingAddress, true) }
  return { ...omitUndefined({ company, vatId }), ...address }
}

/** Renders the fields for the company and the VAT ID. */
export function companyFields(i18n: I18n, form: FormState): Html {
  const company = { name: 'company', autocomplete: 'organization', lengthMax: companyLengthMax }
  return html`${field(form, { ...company, label: i18n.t('billing.company'), isOptional: true })}
  ${field(form, { name: 'vatId', label: i18n.t('billing.vatId'), lengthMax: 40, isOptional: true })}`
}

/**
 * Returns the form input for the company, VAT ID and billing address. The fields of the billing address are
 * always rendered, but are ignored unless the checkbox `hasBilling` is checked.
 */
export function billingInput(i18n: I18n): Input<Billing> {
  return new Input<Billing>({
    format: billingToFormValues,
    parse(typed) {
      const { billing, errors } = validateBilling(i18n, typed, typed['country'])
      return hasErrors(errors) ? new Invalid(errors) : billing
    },
    render: (form) =>
      html`${companyFields(i18n, form)} ${checkbox(form, 'hasBilling', i18n.t('billing.other'))}
        <div class="billing-address">${addressFields(i18n, form, { isBilling: true })}</div>`,
  })
}

/**
 * Returns the lines of a parcel's address label. The company is omitted if there is a separate billing
 * address, because the company belongs to the buyer, and the parcel may go to somebody else.
 */
export function recipientLines(i18n: I18n, contact: Contact): string[] {
  const { company, billingAddress } = contact
  const lines = addressLines(i18n, pickAddress(contact))
  return company === undefined || billingAddress !== undefined ? lines : [company, ...lines]
}

/** Returns the lines that name the buyer, with the VAT ID. */
export function buyerLines(i18n: I18n, contact: Contact, vatIdLabel = i18n.t('billing.vatId')): string[] {
  const { company, vatId, billingAddress = pickAddress(contact) } = contact
  return [
    company ?? [],
    addressLines(i18n, billingAddress),
    vatId ? i18n.labeled(vatIdLabel, vatId) : [],
  ].flat()
}

/**
 * Returns whether a contact has a VAT ID or a billing address, neither of which appears on the parcel's
 * label.
 */
export function hasBuyerDetails({ vatId, billingAddress }: Contact): boolean {
  return vatId !== undefined || billingAddress !== undefined
}

/** Renders a warning if a VAT ID looks mistyped, and otherwise nothing. */
export async function vatIdWarning(i18n: I18n, vatId: string | undefined) {
  return (await isVatIdSuspect(vatId)) ? await warningNotice(i18n.t('billing.vatIdSuspect')) : ''
}
