/** The recipient, the message and the day of a gift card. They are the metadata of its cart line. */

import { html } from 'hono/html'
import { z } from 'zod'
import { emailField } from '#http/core/routes/request-schemas.ts'
import { field, type Field } from '#http/core/ui/forms/fields.ts'
import { toDay } from '#http/core/ui/i18n/days.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import {
  declaredFields,
  hasLink,
  spacePeriods,
  toControlName,
  type DeclaredField,
} from '#http/shop/carts/fields.ts'
import { productInputs } from '#http/shop/catalog/slots.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { dayMs } from '#util/durations.ts'
import { metadataValueLengthMax } from '#util/metadata.ts'
import { Temporal } from '#util/temporal.ts'
import { deliveryKeys } from './node/gift-card.ts'

const daySchema = z.iso.date()

const formats: Record<keyof typeof deliveryKeys, DeclaredField['format']> = {
  to: (_i18n, address) => address,
  message: (_i18n, text) => spacePeriods(text),
  day: (i18n, day) =>
    daySchema.safeParse(day).success
      ? new Date(day).toLocaleDateString(i18n.locales, { dateStyle: 'long', timeZone: 'UTC' })
      : day,
}

/** How many days ahead a card can be scheduled. */
const daysAheadMax = 365

function declare(
  name: keyof typeof deliveryKeys,
  control: Partial<Field>,
  isValid: (value: string, i18n: I18n) => boolean,
): DeclaredField {
  const key = deliveryKeys[name]
  return {
    key,
    isRequired: false,
    isFreeText: name !== 'day',
    checksLinks: true,
    label: (i18n) => i18n.t(key),
    format: formats[name],
    check: (i18n, value) => (isValid(value, i18n) ? null : i18n.t(`${key}Wrong`)),
    render: (i18n, form) =>
      field(form, {
        name: toControlName(key),
        label: i18n.t(key),
        hint: i18n.t(`${key}Hint`),
        isOptional: true,
        lengthMax: metadataValueLengthMax,
        ...control,
      }),
  }
}

/** Returns whether a day is within the next year. Yesterday counts, because it may be the buyer's today. */
function isUpcoming(day: string, { timeZone }: I18n): boolean {
  const inDays = (count: number): string =>
    toDay(new Date(Date.now() + count * dayMs).toISOString(), timeZone)
  return daySchema.safeParse(day).success && day >= inDays(-1) && day <= inDays(daysAheadMax)
}

/** Returns the fields. `dayControl` has further options for the input of the day. */
function listFields(dayControl: Partial<Field> = {}): DeclaredField[] {
  return [
    declare('to', { type: 'email' }, (text) => emailField.safeParse(text).success),
    declare('message', { rows: 3 }, (text) => !hasLink(spacePeriods(text))),
    declare('day', { type: 'date', ...dayControl }, isUpcoming),
  ]
}

/** Declares the fields of a gift card's cart line, and shows their inputs on its product page. */
export const deliveryFields = [
  declaredFields.line.fill({
    fields: listFields(),
    isInUse: ({ node }) => node.settings.read(giftCardSetting).value.isMultiPurpose,
    appliesTo: (_shop, product) => product.isGiftCard === true,
  }),
  productInputs.fill({
    render({ i18n, node }, { product, typed }) {
      if (!product.isGiftCard) return ''
      const form = { typed, optional: i18n.t('address.optional') }
      const today = node.orders.today()
      const lastDay = Temporal.PlainDate.from(today).add({ days: daysAheadMax }).toString()
      const fields = listFields({ attributes: html`min="${today}" max="${lastDay}"` })
      // `hx-morph-skip` preserves what the shopper has typed when choosing another amount updates the page.
      return html`<div id="gift-card-fields" hx-morph-skip>
        ${fields.map(({ render }) => render(i18n, form))}
      </div>`
    },
  }),
]
