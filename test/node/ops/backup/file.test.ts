import { expect, test } from 'vitest'
import { createChunkReader } from '#node/core/state/snapshots/format.ts'
import { verifyBackup } from '#node/ops/backup/file.ts'
import { takeBackup } from '#test/fixtures/backups.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'

test('a backup file that was modified, truncated or extended is rejected', async () => {
  const cluster = await stockedCluster(1)
  const file = await cluster.run(takeBackup(cluster.host('n1')))
  const verify = (bytes: Uint8Array) => () => verifyBackup(() => createChunkReader([bytes]))
  expect(verify(file)).not.toThrow()
  const middle = Math.floor(file.length / 2)
  const modified = Uint8Array.from(file, (byte, index) => (index === middle ? byte ^ 1 : byte))
  expect(verify(modified)).toThrow('its checksum does not match')
  expect(verify(file.subarray(0, -1))).toThrow('it is truncated')
  expect(verify(Buffer.concat([file, Buffer.of(0)]))).toThrow('it has trailing data')
})
