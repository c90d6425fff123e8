/** `--backup-to`: the files of scheduled back-ups, and the accounts that were erased since. */
import { appendFile, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { beaconSchema } from '../backup/beacons.ts'
import type { Beacon } from '../backup/beacons.ts'
import type { BackupPlace } from '../backup/schedule.ts'
import { parseOrderId, parseUserId } from '../kit/ids.ts'
import type { NodeName, OrderId, UserId } from '../kit/ids.ts'
import { makeDirectory } from '../state/places.ts'
import { ownerOnly, writeWhole } from './whole-file.ts'

const filePattern = /^shop-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.backup$/
const beaconPattern = /^beacon-[0-9a-f]{32}\.json$/
const erasedPattern = /^erased-accounts-.+\.txt$/

/** `shop-20260131T140000Z.backup` */
function fileNameOf(atMs: number): string {
  return `shop-${new Date(atMs).toISOString().replaceAll(/[-:]|\.\d+/g, '')}.backup`
}

function timeOf(name: string): number | null {
  const parts = filePattern.exec(name)?.slice(1).map(Number)
  if (parts === undefined) return null
  const [year, month, ...rest] = parts as [number, number, number, number, number, number]
  return Date.UTC(year, month - 1, ...rest)
}

/** Several nodes may share the directory. */
export class BackupDirectory implements BackupPlace {
  readonly #path: string
  readonly #node: NodeName

  constructor(path: string, node: NodeName) {
    this.#path = path
    this.#node = node
  }

  async times(): Promise<number[]> {
    makeDirectory(this.#path)
    const times = (await readdir(this.#path)).flatMap((name) => timeOf(name) ?? [])
    return times.sort((one, other) => other - one)
  }

  /** Resolves with the size. The file has its name only when all of it is on the disk. */
  async write(atMs: number, pieces: AsyncIterable<Uint8Array>): Promise<number> {
    // One node takes one at a time, so a file of this name is what a crash left.
    const part = join(this.#path, `unfinished-${this.#node}.part`)
    await rm(part, { force: true })
    return await writeWhole(join(this.#path, fileNameOf(atMs)), part, async (file) => {
      let sizeBytes = 0
      for await (const piece of pieces) {
        await file.writeFile(piece)
        sizeBytes += piece.byteLength
      }
      return sizeBytes
    })
  }

  async delete(atMs: number): Promise<void> {
    await rm(join(this.#path, fileNameOf(atMs)), { force: true })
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
        // It is being written, and the next poll reads it.
      }
    }
    return beacons
  }

  async writeBeacon(beacon: Beacon): Promise<void> {
    const path = join(this.#path, `beacon-${beacon.cluster}.json`)
    await writeFile(path, JSON.stringify(beacon), { mode: ownerOnly })
  }
}

/** Users and orders that nodes noted as erased beside their back-ups. A line that a crash cut off is none. */
export function erasedAccountsIn(directory: string): (UserId | OrderId)[] {
  const files = readdirSync(directory).filter((name) => erasedPattern.test(name))
  const lines = files.flatMap((name) => readFileSync(join(directory, name), 'utf8').split('\n'))
  return [...new Set(lines)].flatMap((line) => {
    try {
      return [line.startsWith('o') ? parseOrderId(line) : parseUserId(line)]
    } catch {
      return []
    }
  })
}
