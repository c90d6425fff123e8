/** The slots of the storefront's layout. */

import type { Context } from 'hono'
import type { HtmlEscapedString } from 'hono/utils/html'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { StorefrontParts, ViewParts } from './parts.ts'

/** The menu and the footer of every page. */
export const storefrontNavigation = defineSlot<{ readonly read: (shop: SharedContext) => StorefrontParts }>()

/** Adds to the view of every `sharedPage`. */
export const sharedViews = defineSlot<{
  readonly extend: (shop: SharedContext, view: ViewParts) => ViewParts
}>()

/** Below the text of the storefront's 404 page. */
export const missingPages = defineSlot<{
  readonly render: (shop: AppContext, context: Context) => Promise<HtmlEscapedString | ''>
}>()
