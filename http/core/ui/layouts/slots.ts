/** The slots (extension points) of the storefront's layout. */

import type { Context } from 'hono'
import type { HtmlEscapedString } from 'hono/utils/html'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { PageLocation, StorefrontParts, ViewParts } from './parts.ts'

/** Lets a feature add to the menu and the footer of every storefront page. */
export const storefrontNavigation = defineSlot<{
  readonly read: (shop: SharedContext, page: PageLocation) => StorefrontParts
}>()

/** Lets a feature add headers, scripts or markup to every cached `sharedPage`. */
export const sharedViews = defineSlot<{
  readonly extend: (shop: SharedContext, view: ViewParts) => ViewParts
}>()

/** Lets a feature add HTML below the text of the storefront's 404 page. */
export const missingPages = defineSlot<{
  readonly render: (shop: AppContext, context: Context) => Promise<HtmlEscapedString | ''>
}>()
