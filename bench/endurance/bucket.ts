/** The shop's bucket: an S3 server in memory that counts its requests, and that can be unavailable. */

import { createServer } from 'node:http'
import type { Variables } from '#bench/cluster.ts'
import { listen } from '#bench/receivers.ts'
import { S3StandIn } from '#test/fixtures/s3-stand-in.ts'

/** One bucket without versioning. */
export class CountingBucket {
  isDown = false
  /** How many requests have been served since the map was cleared, by their access key id. */
  readonly requestCounts = new Map<string, number>()
  /** How many full backups have been completed. */
  fullBackupCount = 0
  /** The size of each object in bytes, by its key. */
  readonly sizes = new Map<string, number>()
  readonly #standIn = new S3StandIn()

  /** Returns the keys of one kind of object, such as `full` or `log`. */
  listKeys(kind: string): string[] {
    return [...this.sizes.keys()].filter((key) => key.includes(`/${kind}/`))
  }

  /** Starts the server, which `cleanup` stops. Returns the variables that make a node back up to it. */
  async listen(cleanup: AsyncDisposableStack): Promise<Variables> {
    const server = createServer((request, response) => {
      // The real date would tell the nodes that their clocks are wrong.
      response.sendDate = false
      if (this.isDown) return void request.resume().on('end', () => response.writeHead(503).end())
      const id = /Credential=(\w+)/.exec(request.headers.authorization ?? '')?.[1] ?? ''
      this.requestCounts.set(id, (this.requestCounts.get(id) ?? 0) + 1)
      const key = request.url!.split('?')[0]!
      if (request.method === 'PUT') this.sizes.set(key, Number(request.headers['content-length']))
      if (request.method === 'PUT' && key.includes('/full/')) this.fullBackupCount += 1
      if (request.method === 'DELETE') this.sizes.delete(key)
      this.#standIn.listener(request, response)
    })
    return {
      SOUK_BACKUP_TO: 's3://bench/shop',
      SOUK_S3_ENDPOINT: `http://127.0.0.1:${await listen(server, cleanup)}`,
      AWS_ACCESS_KEY_ID: 'bench',
      AWS_SECRET_ACCESS_KEY: 'bench',
    }
  }
}
