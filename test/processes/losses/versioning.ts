/** Helpers for buckets with versioning in a real S3 server. */

import { expect } from 'vitest'
import { openBucket } from '#server/backup/backup-target.ts'
import { type S3Server } from '#test/fixtures/s3-server.ts'
import { souk } from '#test/fixtures/souk.ts'

/** Creates a bucket whose versioning is still off. */
export async function createBucket(server: S3Server, name: string) {
  expect((await server.request(`/${name}`, { method: 'PUT' })).status).toBe(200)
  const url = `s3://${name}/shop`
  const turnVersioningOn = async (): Promise<void> => {
    const body = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
    expect((await server.request(`/${name}?versioning`, { method: 'PUT', body })).status).toBe(200)
  }
  return {
    url,
    env: server.toEnvironment(url),
    bucket: openBucket({ ...server.flags, backupTo: url }),
    turnVersioningOn,
  }
}

/** Asserts that verifying and restoring both succeed, and that both report `contents`. */
export async function expectRestorable(server: S3Server, url: string, contents: RegExp): Promise<void> {
  const success = { code: 0, stdout: expect.stringMatching(contents) }
  expect(await souk('backup', 'verify', url, ...server.args, '--max-age', '1h')).toMatchObject(success)
  expect(await souk('restore', url, ...server.args)).toMatchObject(success)
}
