/** Keeps a data directory usable for the service after root has written to it. */

import { chownSync, lchownSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Gives a directory and its content to `owner`. It follows no link in it, unlike a recursive `readdirSync`.
 */
export function changeOwner(directory: string, owner: { readonly uid: number; readonly gid: number }): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) changeOwner(path, owner)
    else lchownSync(path, owner.uid, owner.gid)
  }
  chownSync(directory, owner.uid, owner.gid)
}

/** If root runs this process, gives a directory's content to the directory's owner. */
export function inheritOwner(directory: string): void {
  if (process.getuid?.() !== 0) return
  const owner = statSync(directory)
  if (owner.uid !== 0) changeOwner(directory, owner)
}
