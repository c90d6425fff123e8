/**
 * Renders the two pages of limits from the templates in this folder. A template is Markdown with placeholders:
 *
 * - `{util/money.ts orderTotalMax}` is a constant. It need not be exported if its value is plain arithmetic.
 *   A name that ends with `Bytes` or `BytesMax` is shown as a size, and one that ends with `Ms` as a time.
 * - `{http/shop/catalog/schemas.ts productBody.shape.tags}` is a property of an export. A schema stands for
 *   the most items or characters that it accepts.
 * - `{budget orders.address}` is a rate limit, and `{address guestsPerHour}` another limit of an IP address.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runInNewContext } from 'node:vm'
import { z } from 'zod'
import { getItemsMax } from '#http/core/routes/parse-input.ts'
import { computeBudgets } from '#http/core/server/rate-limits/budgets.ts'
import { computeIpLimits } from '#http/core/server/rate-limits/ip-limits.ts'
import type { Rate } from '#http/core/server/rate-limits/token-buckets.ts'
import { root } from '#test/repository/sources.ts'

/** The default of `--shoppers-per-address`. */
const shoppers = 1_000

const formatCount = (value: number): string => value.toLocaleString('en-US')

/** Formats a value in the first of the units that divides it. */
function formatIn(value: number, units: { readonly [name: string]: number }): string {
  const [name, size] = Object.entries(units).find(([, one]) => value % one === 0)!
  return `${formatCount(value / size)} ${name}`
}

function formatRate({ burst, perSecond }: Rate, isTime: boolean): string {
  if (isTime) return `${burst / 1_000} s, then ${perSecond} ms a second`
  const refill =
    perSecond >= 1 ? `${formatCount(perSecond)} a second` : `${formatCount(perSecond * 60)} a minute`
  return `${formatCount(burst)}, then ${refill}`
}

function getProperty(object: unknown, path: string): unknown {
  return path.split('.').reduce((parent, name) => parent && Reflect.get(parent, name), object)
}

function toNumber(value: unknown): unknown {
  if (value instanceof z.ZodArray) return getItemsMax(value)
  if (value instanceof z.ZodString) return value.maxLength
  return value instanceof z.ZodType && 'innerType' in value.def ? toNumber(value.def.innerType) : value
}

async function readConstant(file: string, name: string): Promise<unknown> {
  const path = join(root, file)
  const [, arithmetic] =
    new RegExp(`const ${name} = ([\\d_ *]+)$`, 'm').exec(readFileSync(path, 'utf8')) ?? []
  return arithmetic === undefined
    ? toNumber(getProperty(await import(path), name))
    : runInNewContext(arithmetic)
}

/** @throws If the placeholder names no limit. */
async function formatLimit(source: string, name: string): Promise<string> {
  if (source === 'budget') {
    const budgets = computeBudgets(shoppers)
    const isTime = getProperty(budgets, name.replace(/\w+$/, 'slowRequests')) !== undefined
    return formatRate(getProperty(budgets, name) as Rate, isTime)
  }
  const value =
    source === 'address' ? getProperty(computeIpLimits(shoppers), name) : await readConstant(source, name)
  if (typeof value !== 'number' || !Number.isFinite(value)) throw new Error(`${source} has no limit ${name}`)
  if (/Bytes(Max)?$/.test(name))
    return formatIn(value, { GiB: 2 ** 30, MiB: 2 ** 20, KiB: 1_024, MB: 1e6, kB: 1_000, bytes: 1 })
  return name.endsWith('Ms')
    ? formatIn(value, { minutes: 60_000, seconds: 1_000, ms: 1 })
    : formatCount(value)
}

/** Returns the text of a template. */
export function readTemplate(name: 'api' | 'reference'): string {
  return readFileSync(join(import.meta.dirname, `${name}.txt`), 'utf8')
}

/** Returns the page of a template. */
export async function renderLimits(name: 'api' | 'reference'): Promise<string> {
  let page = readTemplate(name)
  for (const [placeholder, source, limit] of page.matchAll(/\{(\S+) ([\w.]+)\}/g))
    page = page.replace(placeholder, await formatLimit(source!, limit!))
  return page
}
