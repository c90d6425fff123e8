import type { FeedEvent } from '#node/shop/events/event.ts'

/** An HTTP POST to a server outside the cluster. */
export type OutgoingPost = {
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

/**
 * The status and the start of the response body. If there was no response, `status` is null and `text` is the
 * error.
 */
export type PostResponse = { readonly status: number | null; readonly text: string }

/** The time limit of one request. The Standard Webhooks specification recommends 15 to 30 seconds. */
export const postTimeoutMs = 15_000

/** Sends an HTTP POST. Never rejects, and resolves within `postTimeoutMs`. */
export type Post = (request: OutgoingPost) => Promise<PostResponse>

/**
 * Returns why `Post` would refuse the URL, or null if it is allowed. Never rejects, and resolves within a
 * bounded time.
 */
export type CheckUrl = (url: string) => Promise<string | null>

/** What the process injects into the webhooks module. */
export type WebhookPorts = {
  readonly post: Post
  readonly checkUrl: CheckUrl
  /**
   * Builds an event's payload. `mayHaveLinks` allows password reset links in it, and is true only if the
   * webhook subscribes to that exact event type.
   */
  readonly serializeEvent: (event: FeedEvent, mayHaveLinks: boolean) => object
}
