/** The code that writes the large shop. An older tree can open only files that its own code wrote. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { runCommand } from '#node/core/state/apply.ts'
import { openStores } from '#node/core/state/databases.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { application } from '#server/modules.ts'

/** The code of this tree. */
export const ownRelease = { application, initialCheckoutSettings, openStores, runCommand }

/** What a build needs of a tree. */
export type Release = typeof ownRelease

const files = [
  'core/log/commands.ts',
  'core/state/apply.ts',
  'core/state/databases.ts',
  'shop/quotes/checkout-settings.ts',
]

/** Loads the code of the tree in `root`. */
export async function loadRelease(root: string): Promise<Release> {
  // The fixed base has its application in `node/modules.ts`.
  const list = ['server/modules.ts', 'node/modules.ts'].map((path) => join(root, path)).find(existsSync)!
  const paths = [list, ...files.map((file) => join(root, 'node', file))]
  const modules = await Promise.all(paths.map((path) => import(pathToFileURL(path).href)))
  const code = Object.assign({}, ...modules)
  if ('runCommand' in code) return code as Release
  // The log of the fixed base carries whole commands, each with a format version.
  const { commands } = code.application
  const envelope = { v: code.commandVersion, id: `c:${'0'.repeat(32)}`, atMs: 0, clusterTimeMs: 0 }
  commands.parseBody = (body: object) => commands.parse({ ...envelope, body }).command.body
  return {
    ...(code as Release),
    runCommand: (_, tables, command, index) =>
      code.applyEntry(commands, tables, { ...envelope, ...command }, index),
  }
}
