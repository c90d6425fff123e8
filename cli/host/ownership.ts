/** Keeps a data directory usable for the service after root has written to it. */

import { chownSync, lchownSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Recursively changes the owner of a directory and its content. It does not follow symbolic links inside the
 * directory, as a recursive `readdirSync` would.
 */
export function changeOwner(directory: string, owner: { readonly uid: number; readonly gid: number }): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) changeOwner(path, owner)
    else lchownSync(path, owner.uid, owner.gid)
  }
  chownSync(directory, owner.uid, owner.gid)
}

/**
 * If this process runs as root, changes the owner of everything in `directory` to the owner of `directory`
 * itself.
 */
export function inheritOwner(directory: string): void {
  if (process.getuid?.() !== 0) return
  const owner = statSync(directory)
  if (owner.uid !== 0) changeOwner(directory, owner)
}
