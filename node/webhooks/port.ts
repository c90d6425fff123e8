/** A request from a node to a program outside the cluster. */
export type OutgoingPost = {
  readonly url: string
  readonly headers: { readonly [name: string]: string }
  readonly body: string
}

/** `status` null: no answer came, and `text` says why. Else `text` is how the answer begins. */
export type PostAnswer = { readonly status: number | null; readonly text: string }

/** Never rejects, and resolves within a bounded time. */
export type Post = (request: OutgoingPost) => Promise<PostAnswer>

/** Returns why `Post` would refuse this URL, or null. Never rejects, and resolves within a bounded time. */
export type CheckUrl = (url: string) => Promise<string | null>
