/**
 * Adds a gift message to the checkout, and a field for a name tag to the products that are tagged `gift`.
 * Souk validates both fields, and shows them on the order, the packing slip and the e-mails. The guide is
 * docs/extending/checkout.md.
 */

import type { Extension, Souk } from 'souk/extension'

function setup(souk: Souk): void {
  souk.checkoutFields(
    {
      message: {
        type: 'text',
        isOptional: true,
        isMultiline: true,
        lengthMax: 300,
        label: { en: 'Gift message', de: 'Grußtext' },
        hint: {
          en: 'We print it on the packing slip, which has no prices.',
          de: 'Wir drucken ihn auf den Lieferschein, der keine Preise nennt.',
        },
      },
    },
    (_shop, lines) => lines.some((line) => line.requiresShipping),
  )

  souk.lineFields(
    {
      name: { type: 'text', isOptional: true, lengthMax: 40, label: { en: 'Name tag', de: 'Namensschild' } },
    },
    (_shop, product) => product.tags.includes('gift'),
  )
}

export default { apiVersion: 1, name: 'gift', setup } satisfies Extension
