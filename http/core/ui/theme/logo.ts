/**
 * Turns an SVG logo into pixels, for invoices and e-mails. The admin's page does that in the browser, so this
 * is for the API, themes, and logos that an earlier release has stored.
 */

import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { logoFiles, type Brand } from '../../../../node/shop/theme/schema/brand.ts'
import { Semaphore } from '../../../../node/util/concurrency.ts'
import { isSoukError, SoukError } from '../../../../node/util/errors.ts'
import { invalidField, invalidRequest } from '../../../../node/util/field-errors.ts'
import { isSameJson } from '../../../../node/util/json.ts'
import { withValues } from '../../../../node/util/message.ts'
import type { Drawing, DrawingLimits } from './svg-process.ts'

type Logos = Pick<Brand, 'logo' | 'darkLogo'>

/** The limits of the PNG that an SVG logo becomes. Its size in pixels gives 300 dpi on an invoice. */
export const drawnLogoLimits = { width: 720, height: 240, sizeBytesMax: logoFiles.logo.sizeBytesMax }
const timeoutMs = 20_000
const turns = new Semaphore(1)

async function draw(svg: Buffer): Promise<Drawing> {
  const script = fileURLToPath(new URL('./svg-process.ts', import.meta.url))
  const limits = JSON.stringify({ ...drawnLogoLimits, timeoutMs } satisfies DrawingLimits)
  // The node's own environment may have secrets.
  const env = {
    FONTCONFIG_FILE: fileURLToPath(new URL('./svg-fonts.conf', import.meta.url)),
    PANGOCAIRO_BACKEND: 'fontconfig',
  }
  try {
    const options = { env, timeout: timeoutMs, killSignal: 'SIGKILL' } as const
    const running = promisify(execFile)(process.execPath, [script, limits], options)
    // If the process ends before it has read the file, `running` rejects.
    running.child.stdin?.on('error', () => undefined).end(svg)
    return JSON.parse((await running).stdout) as Drawing
  } catch (cause) {
    throw new SoukError('overloaded', 'the SVG file takes too long to draw; export it as PNG', {}, { cause })
  }
}

/**
 * Returns the file of a logo, and a PNG for an SVG.
 * @throws `invalid-request` if an SVG is damaged, draws nothing, or has a part that only browsers draw
 * @throws `overloaded` if drawing takes too much time or memory
 */
export async function toPixelFile({ type, base64 }: { type: string; base64: string }): Promise<Uint8Array> {
  const bytes = Buffer.from(base64, 'base64')
  if (type !== 'image/svg+xml') return bytes
  const { base64: png, unsupported: part } = await turns.run(() => draw(bytes))
  if (png !== undefined) return Buffer.from(png, 'base64')
  if (part === undefined) throw invalidRequest('the SVG file is damaged or empty; export it again, or as PNG')
  throw invalidRequest(withValues('Souk can’t draw “{part}” in this SVG file; export it as PNG', { part }))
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
      throw isSoukError(error) && error.code === 'invalid-request'
        ? invalidField(name, error.source.message)
        : error
    })
    converted[name] = { type: 'image/png', base64: Buffer.from(png).toString('base64') }
  }
  return { ...fields, ...converted }
}
