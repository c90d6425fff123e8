/** Turns an SVG logo into pixels, so that pages, invoices and e-mails all show what the merchant has seen. */

import { Thread } from '../../../../node/core/thread.ts'
import type { Brand } from '../../../../node/shop/theme/schema/brand.ts'
import { Semaphore } from '../../../../node/util/concurrency.ts'
import { isSoukError, SoukError } from '../../../../node/util/errors.ts'
import { invalidField } from '../../../../node/util/field-errors.ts'
import { isSameJson } from '../../../../node/util/json.ts'

type Logos = Pick<Brand, 'logo' | 'darkLogo'>

const drawMsMax = 20_000
const turns = new Semaphore(1)

/**
 * Returns the file of a logo, and a PNG for an SVG.
 * @throws `invalid-request` if an SVG is damaged or draws nothing
 * @throws `overloaded` if drawing takes too long
 */
export async function toPixelFile({ type, base64 }: { type: string; base64: string }): Promise<Uint8Array> {
  const bytes = Buffer.from(base64, 'base64')
  if (type !== 'image/svg+xml') return bytes
  return await turns.run(async () => {
    const thread = new Thread<string, Uint8Array>(new URL('./svg-worker.ts', import.meta.url))
    const signal = AbortSignal.timeout(drawMsMax)
    try {
      return await thread.call(new TextDecoder().decode(bytes), signal)
    } catch (cause) {
      if (!signal.aborted) throw cause
      throw new SoukError(
        'overloaded',
        'the SVG file takes too long to draw; export it as PNG',
        {},
        { cause },
      )
    }
  })
}

/**
 * Returns the fields with a PNG in the place of each SVG logo that differs from that of `before`.
 * @throws like `toPixelFile`, with the field
 */
export async function withPixelLogos<Fields extends Logos>(fields: Fields, before: Logos): Promise<Fields> {
  const converted: Logos = {}
  for (const name of ['logo', 'darkLogo'] as const) {
    const logo = fields[name]
    if (logo?.type !== 'image/svg+xml' || isSameJson(logo, before[name])) continue
    const png = await toPixelFile(logo).catch((error: unknown) => {
      throw isSoukError(error) && error.code === 'invalid-request' ? invalidField(name, error.message) : error
    })
    converted[name] = { type: 'image/png', base64: Buffer.from(png).toString('base64') }
  }
  return { ...fields, ...converted }
}
