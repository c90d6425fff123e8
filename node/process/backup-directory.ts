import { readFileSync, readdirSync } from 'node:fs'
import { appendFile, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ownerOnly } from '../core/sqlite/open.ts'
import { createFlushCounter, removeInSteps } from '../core/state/large-files.ts'
import { makeDirectory } from '../core/state/storage.ts'
import { beaconSchema, type Beacon } from '../shop/backup/beacons.ts'
import type { BackupStorage } from '../shop/backup/schedule.ts'
import { orderIdSchema, userIdSchema } from '../util/id-schemas.ts'
import type { NodeName, OrderId, UserId } from '../util/ids.ts'
import { writeAtomically } from './atomic-write.ts'

const filePattern = /^shop-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.backup$/
const beaconPattern = /^beacon-[0-9a-f]{32}\.json$/
const erasedPattern = /^erased-accounts-.+\.txt$/

/** Returns a name such as `shop-20260131T140000Z.backup`. */
function toFileName(atMs: number): string {
  return `shop-${new Date(atMs).toISOString().replaceAll(/[-:]|\.\d+/g, '')}.backup`
}

function parseFileTime(name: string): number | null {
  const parts = filePattern.exec(name)?.slice(1).map(Number)
  if (parts === undefined) return null
  const [year, month, ...rest] = parts as [number, number, number, number, number, number]
  return Date.UTC(year, month - 1, ...rest)
}

/**
 * The `--backup-to` directory, which nodes may share. It holds scheduled backups, lists of erased accounts, and beacons
 * (heartbeat files by which clusters restored from the same data detect each other).
 */
export class BackupDirectory implements BackupStorage {
  readonly #path: string
  readonly #node: NodeName

  constructor(path: string, node: NodeName) {
    this.#path = path
    this.#node = node
  }

  async times(): Promise<number[]> {
    makeDirectory(this.#path)
    const times = (await readdir(this.#path)).flatMap((name) => parseFileTime(name) ?? [])
    return times.sort((one, other) => other - one)
  }

  async write(atMs: number, pieces: AsyncIterable<Uint8Array>): Promise<number> {
    // A node writes one backup at a time, so an existing file of this name was left by a crash.
    const part = join(this.#path, `unfinished-${this.#node}.part`)
    await removeInSteps(part)
    return await writeAtomically(join(this.#path, toFileName(atMs)), part, async (file) => {
      const isFlushDue = createFlushCounter()
      for await (const piece of pieces) {
        await file.appendFile(piece)
        if (isFlushDue(piece.byteLength)) await file.datasync()
      }
      return (await file.stat()).size
    })
  }

  async delete(atMs: number): Promise<void> {
    // Don't truncate it in steps, because a restore or a copy to another site may be reading it.
    await rm(join(this.#path, toFileName(atMs)), { force: true })
  }

  async noteErased(id: UserId | OrderId): Promise<void> {
    const path = join(this.#path, `erased-accounts-${this.#node}.txt`)
    await appendFile(path, `${id}\n`, { mode: ownerOnly })
  }

  async readBeacons(): Promise<Beacon[]> {
    const beacons: Beacon[] = []
    for (const name of await readdir(this.#path)) {
      if (!beaconPattern.test(name)) continue
      try {
        beacons.push(beaconSchema.parse(JSON.parse(await readFile(join(this.#path, name), 'utf8'))))
      } catch {
        // Skip an unreadable beacon file. Another node is probably writing it, and the next poll reads it again.
      }
    }
    return beacons
  }

  async writeBeacon(beacon: Beacon): Promise<void> {
    const path = join(this.#path, `beacon-${beacon.cluster}.json`)
    await writeFile(path, JSON.stringify(beacon), { mode: ownerOnly })
  }
}

/** Returns the ids of erased users and orders recorded in a backup directory. Skips lines truncated by a crash. */
export function readErasedIds(directory: string): (UserId | OrderId)[] {
  const files = readdirSync(directory).filter((name) => erasedPattern.test(name))
  const lines = files.flatMap((name) => readFileSync(join(directory, name), 'utf8').split('\n'))
  const idSchema = userIdSchema.or(orderIdSchema)
  return [...new Set(lines)].flatMap((line) => idSchema.safeParse(line).data ?? [])
}
