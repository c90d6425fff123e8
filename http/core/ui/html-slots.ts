/**
 * Defines slots (extension points) whose parts render HTML, with one function for each kind of page. `Data`
 * is what the page passes to the parts.
 */

import { html } from 'hono/html'
import { hasPermission, type Permission } from '#http/core/auth/roles.ts'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { defineSlot } from '#http/core/slots.ts'
import type { Content } from './forms/fields.ts'

/**
 * Defines a slot of a cached `sharedPage`. Its parts must be synchronous, and may read only data that the
 * response cache tracks.
 */
export function defineSharedSlot<Data>() {
  const slot = defineSlot<{ readonly render: (shop: SharedContext, data: Data) => Content }>()
  return {
    fill: slot.fill,
    render: (shop: SharedContext, data: Data): Content[] =>
      slot.list(shop).map(({ render }) => render(shop, data)),
  }
}

type Render<Visit, Data> = (visit: Visit, data: Data) => Content | Promise<Content>

/** Defines a slot of a storefront page that is rendered for each visitor. Its parts render concurrently. */
export function defineVisitorSlot<Data>() {
  const slot = defineSlot<{ readonly render: Render<AppContext, Data> }>()
  return {
    fill: slot.fill,
    render: async (shop: AppContext, data: Data) => {
      const parts = await Promise.all(slot.list(shop).map(async ({ render }) => await render(shop, data)))
      return await html`${parts}`
    },
  }
}

/**
 * Defines a slot of an admin page. Its parts render concurrently, each only for staff with its `permission`.
 * A part that calls another node should use `bestEffort`, so that the page still appears if that call fails.
 */
export function defineAdminSlot<Data = void>() {
  const slot = defineSlot<{ readonly permission: Permission; readonly render: Render<AdminVisit, Data> }>()
  return {
    fill: slot.fill,
    render: (visit: AdminVisit, data: Data): Promise<Content[]> => {
      const parts = slot.list(visit.shop).filter(({ permission }) => hasPermission(visit.staff, permission))
      return Promise.all(parts.map(async ({ render }) => await render(visit, data)))
    },
  }
}
