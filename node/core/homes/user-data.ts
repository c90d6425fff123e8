import type { MemberId, UserId } from '#util/ids.ts'

/** The hooks of the module that replicates each user's data within the user's server set. */
export type UserData = {
  /**
   * Loads the user's data from a quorum of its replicas. Called before the user is served.
   *
   * The implementation may reuse the result of an earlier load. For that, it must first wait for
   * `stalls.pending`, and `mayHaveMovedSince` must return false for the time of that load. It may return
   * early if this node stops being the home server.
   */
  activate(user: UserId): Promise<void>
  /** Prepares to serve a new user, who has no data to read from the replicas. */
  activateNew(user: UserId): void
  /** Marks the user's data as possibly stale, because another member may have served the user. */
  deactivate(user: UserId): void
  /**
   * Sends the user's data to the next home server. Resolves false unless that member confirms the same
   * content.
   */
  transfer(user: UserId, to: MemberId): Promise<boolean>
  /** Returns whether some user data on this node has had too few replicas ever since `atMs`. */
  hasWaitedSince(atMs: number): boolean
  /** Returns whether this node stores no user's data. */
  isEmpty(): boolean
}

/** The hooks of an application that keeps no data at home servers. */
export const noUserData: UserData = {
  activate: async () => undefined,
  activateNew: () => undefined,
  deactivate: () => undefined,
  transfer: async () => true,
  hasWaitedSince: () => false,
  isEmpty: () => true,
}
