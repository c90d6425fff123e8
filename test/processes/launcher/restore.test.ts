/** The launcher restores its own shop as the live one. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withCluster } from '#test/fixtures/real-cluster.ts'

test('`up --fresh --restore` replaces the shop with its backup and keeps the admin token, but deletes nothing for a file that is no backup', async () => {
  await withCluster({ nodes: 1, sample: true }, async (cluster) => {
    const headers = cluster.adminHeaders()
    const request = (path: string, method = 'GET') => fetch(cluster.shop + path, { method, headers })
    const product = '/api/admin/products/hammered-copper-table-lamp'
    const file = join(cluster.directory, 'shop.backup')
    const backup = await (await request('/api/admin/backup')).bytes()
    expect((await request(product, 'DELETE')).ok).toBe(true)

    writeFileSync(file, 'notes')
    const refused = await cluster.run('up', '--fresh', '--restore', file)
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('nothing was deleted') })
    expect((await request(product)).status).toBe(404)

    writeFileSync(file, backup)
    await cluster.command('up', '1', '--fresh', '--restore', file)
    expect((await request(product)).status).toBe(200)
    expect(await (await request('/api/cluster')).json()).toMatchObject({ isCopy: false })
  })
})
