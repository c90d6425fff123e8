/** Schemas for flag values. Their error messages are printed after `--flag: `. */

import { BlockList, isIP } from 'node:net'
import { z } from 'zod'
import type { Address } from '#node/core/network/address.ts'
import { isReachable } from '#server/network/reachable.ts'
import { dayMs, hourMs, minuteMs } from '#util/durations.ts'

/** `HOST:PORT`. An IPv6 address goes in brackets. */
export const hostPort = z
  .string()
  .regex(/^(\[[0-9a-fA-F:]+\]|[^\s:/]+):\d{1,5}$/, 'must have the form HOST:PORT')
  .refine((text) => Number(text.slice(text.lastIndexOf(':') + 1)) <= 65_535, 'a port up to 65535')

/** Splits a value that `hostPort` has accepted. */
export function splitHostPort(text: string): Address {
  const colon = text.lastIndexOf(':')
  return { host: text.slice(0, colon).replace(/^\[|\]$/g, ''), port: Number(text.slice(colon + 1)) }
}

/** Reverses `splitHostPort`. */
export function joinHostPort(host: string, port: number): string {
  return `${isIP(host) === 6 ? `[${host}]` : host}:${port}`
}

const unitsMs: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: minuteMs,
  h: hourMs,
  d: dayMs,
}

/** The longest duration that a flag accepts: 100 years, so that dates computed from it stay valid. */
const durationDaysMax = 36_500

/** Parses `500ms`, `2s`, `10m`, `1h` or `1d` into milliseconds. */
export const duration = z
  .string()
  .regex(/^\d{1,9}(ms|s|m|h|d)$/, 'a duration such as 500ms, 2s, 10m or 1h')
  .transform((text) => Number.parseInt(text, 10) * (unitsMs[text.replace(/^\d+/, '')] ?? 1))
  .refine((ms) => ms <= durationDaysMax * dayMs, `at most ${durationDaysMax}d`)

/** Returns a schema for an integer from `min` to `max`, inclusive. */
export const wholeNumber = (min: number, max: number) =>
  z
    .string()
    .regex(/^\d{1,9}$/, `a whole number from ${min} to ${max}`)
    .transform(Number)
    .refine((value) => value >= min && value <= max, `a whole number from ${min} to ${max}`)

/**
 * Converts a URL with an internationalized domain or path to ASCII. Stripe refuses non-ASCII URLs, and an
 * HTTP header can't hold one.
 */
function toAsciiUrl(text: string): string {
  return /^[!-~]*$/.test(text) ? text : (URL.parse(text)?.href ?? text)
}

/** An HTTP(S) base URL without a path, in ASCII. Strips a trailing slash. */
export const url = z
  .string()
  .regex(/^https?:\/\/[^\s/]+\/?$/, 'a URL such as https://shop.example without a path')
  .refine(isReachable, 'an address that others can connect to')
  .transform((text) => toAsciiUrl(text).replace(/\/$/, ''))

/** Splits a list at its commas, and trims the parts. */
export const commaSeparated = z.string().transform((text) => text.split(',').map((part) => part.trim()))

/**
 * A comma-separated list of origins, normalized as browsers do: `https://Shop.example:443/` →
 * `https://shop.example`.
 */
export const origins = commaSeparated
  .pipe(z.array(url))
  .transform((urls) => urls.map((one) => new URL(one).origin))

/** A comma-separated list of IP addresses and CIDR networks, for `--trusted-proxy`. */
export const trustedProxies = commaSeparated.transform((networks, context) => {
  const list = new BlockList()
  for (const network of networks) {
    const [, address = '', digits] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(network) ?? []
    const [family, bits] = isIP(address) === 6 ? (['ipv6', 128] as const) : (['ipv4', 32] as const)
    const prefix = Number(digits ?? bits)
    // Reject the prefix length 0, which would trust every client and let it spoof its address.
    if (isIP(address) !== 0 && prefix >= 1 && prefix <= bits) list.addSubnet(address, prefix, family)
    else context.addIssue('addresses or networks such as 10.0.0.0/8 or fd00::/8, separated by commas')
  }
  return list
})
