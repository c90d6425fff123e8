import type { WebhookPorts } from '#node/shop/webhooks/port.ts'

/** What an alert says about the shop, and whom it goes to. */
export type ShopProfile = {
  readonly name: string
  /** The base URL for links to the admin and the console, without a trailing slash. */
  readonly url: string
  /** The e-mail addresses of the staff with the role `owner`. */
  readonly owners: readonly string[]
}

/** What the process injects into the alerts module. */
export type AlertPorts = Pick<WebhookPorts, 'post'> & {
  /** How long a trouble must last until the owners are told. */
  readonly alertAfterMs: number
  /** Returns `--heartbeat-url`, which is a secret, or null without one. */
  readonly heartbeatUrl: () => string | null
  /** Reads the local replica, so it needs no primary. */
  readonly readShopProfile: () => ShopProfile
}
