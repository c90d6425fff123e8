import type { WebhookPorts } from '#node/shop/webhooks/port.ts'

/** The shop's name and URL for the text of alert emails, and the owners who receive them. */
export type ShopProfile = {
  readonly name: string
  /** The base URL for links to the admin and the console, without a trailing slash. */
  readonly url: string
  /** The email addresses of the staff with the role `owner`. */
  readonly owners: readonly string[]
}

/** What the process injects into the alerts module. */
export type AlertPorts = Pick<WebhookPorts, 'post'> & {
  /** How long a trouble must last before the owners get an email. */
  readonly alertAfterMs: number
  /** Returns `--heartbeat-url`, which is a secret, or null without one. */
  readonly heartbeatUrl: () => string | null
  /** Returns the shop's name, URL and owners from this node's own database, so it works without a primary. */
  readonly readShopProfile: () => ShopProfile
}
