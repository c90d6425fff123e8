/** The barcode by which a scanner opens an order. */

import { html } from 'hono/html'
import JsBarcode from 'jsbarcode'
import type { Html } from '#http/core/ui/layouts/layout.ts'

/** The blank margin that a scanner needs on each side, in modules (ISO/IEC 15417). */
const quietModules = 10

/**
 * Renders an order's number as a Code 128 barcode, in an inline SVG that needs no styles. The number is printed
 * under the bars, for staff to type if a scan fails. A module, which is the narrowest bar, is 2 px or 0.53 mm
 * wide, so that a printer with 203 dpi still resolves it.
 */
export function orderBarcode(number: string): Html {
  // Given a plain object instead of an element, the library stores a 1 for each dark module in that object.
  const target = { encodings: [{ data: '' }] }
  JsBarcode(target, number, { format: 'CODE128' })
  const { data } = target.encodings[0]!
  const bars = [...data.matchAll(/1+/g)].map(
    ({ index, 0: { length } }) => `M${index + quietModules} 0h${length}v24h-${length}z`,
  )
  const width = data.length + 2 * quietModules
  return html`<svg
    class="barcode"
    role="img"
    aria-label="${number}"
    width="${2 * width}"
    viewBox="0 0 ${width} 34"
  >
    <path d="M0 0h${width}v34H0z" fill="#fff" />
    <path d="${bars}" fill="#000" />
    <text x="${width / 2}" y="32" text-anchor="middle" font-family="monospace" font-size="7" fill="#000">
      ${number}
    </text>
  </svg>`
}
