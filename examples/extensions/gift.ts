/**
 * Adds a gift message to the checkout, and a field for a name tag to the products that are tagged `gift`.
 * Souk validates both fields, and shows them on the order, the packing slip and the emails. The guide is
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
        label: {
          en: 'Gift message',
          de: 'Grußtext',
          es: 'Mensaje de regalo',
          fr: 'Message cadeau',
          it: 'Messaggio di auguri',
          nl: 'Cadeauboodschap',
          pl: 'Dedykacja do prezentu',
          sv: 'Presenthälsning',
        },
        hint: {
          en: 'We print it on the packing slip, which has no prices.',
          de: 'Wir drucken ihn auf den Lieferschein, der keine Preise nennt.',
          es: 'Lo imprimimos en el albarán, que no lleva precios.',
          fr: 'Nous l’imprimons sur le bon de livraison, sans les prix.',
          it: 'Lo stampiamo sulla bolla, che non riporta i prezzi.',
          nl: 'We drukken deze af op de pakbon, zonder prijzen.',
          pl: 'Wydrukujemy ją na specyfikacji przesyłki, bez cen.',
          sv: 'Vi skriver ut den på följesedeln, utan priser.',
        },
      },
    },
    (_shop, lines) => lines.some((line) => line.requiresShipping),
  )

  souk.lineFields(
    {
      name: {
        type: 'text',
        isOptional: true,
        lengthMax: 40,
        label: {
          en: 'Name tag',
          de: 'Namensschild',
          es: 'Etiqueta con nombre',
          fr: 'Étiquette nominative',
          it: 'Etichetta con nome',
          nl: 'Naamkaartje',
          pl: 'Bilecik z imieniem',
          sv: 'Namnlapp',
        },
      },
    },
    (_shop, product) => product.tags.includes('gift'),
  )
}

export default { apiVersion: 1, name: 'gift', setup } satisfies Extension
