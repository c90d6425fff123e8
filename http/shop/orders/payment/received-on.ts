/** The day on which the money of a payment arrived, as staff enter it. */

import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { toDay } from '#http/core/ui/i18n/days.ts'

/** The earliest day. It catches a year that was typed with two digits. */
export const receivedOnMin = '2000-01-01'

/** Returns the latest day, which is today in the shop's time zone. */
export function getReceivedOnMax(shop: AppContext): string {
  return toDay(new Date(shop.now()).toISOString(), shop.i18n.timeZone)
}

/** Returns whether a text is a day on which money can have arrived. */
export function isReceivedOn(shop: AppContext, day: string): boolean {
  return z.iso.date().safeParse(day).success && day >= receivedOnMin && day <= getReceivedOnMax(shop)
}
