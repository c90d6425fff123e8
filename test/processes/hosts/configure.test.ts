/** `souk configure` changes settings and secrets, with real nodes and sockets. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ClusterClient } from '#cli/client.ts'
import { waitForLease } from '#cli/restart.ts'
import { createBackupKey } from '#server/backup/backup-key.ts'
import { createHosts, createShop, requirements } from './hosts.ts'

test(
  'on a single host, `souk configure` refuses to expose plain HTTP or to replace all secret keys at once, and updates the advertised peer address',
  requirements,
  async () => {
    const { a, directory, port } = await createHosts()
    await a.init()
    const client = new ClusterClient(a.files.url, a.files.settings['SOUK_ADMIN_TOKEN_FILE'])
    await expect(waitForLease(client, 10_000)).rejects.toThrow(
      /^debian is the only node.+ restarts\. To restart anyway/,
    )
    await expect(a.configure({ SOUK_HTTP: '' })).rejects.toThrow('public and unencrypted')

    const secretFile = join(directory, 'secret')
    const key = `k2:${'A'.repeat(44)}\n`
    const setSecret = (text: string) => {
      writeFileSync(secretFile, text)
      return a.configure({ SOUK_SECRET_FILE: secretFile })
    }
    await expect(setSecret(key)).rejects.toThrow('none of the current keys')
    await setSecret(`${a.files.readFile('cluster-secret')}${key}`)
    await setSecret(key)

    await a.configure({ SOUK_P2P: `127.0.42.1:${port + 5}` })
    expect(a.files.stored['SOUK_P2P_PUBLIC']).toBe(`127.0.42.1:${port + 5}`)
  },
)

test(
  '`souk configure` waits for a node that is still starting, and restores the previous settings if the new ones make the node fail',
  requirements,
  async () => {
    const { a } = await createHosts()
    await a.init()
    a.machine.fatalVariable = 'SOUK_ZONE'
    await a.machine.restart()
    await expect(a.configure({ SOUK_ZONE: 'north' }, { local: true })).rejects.toThrow(
      'previous settings again',
    )
    expect(a.files.stored['SOUK_ZONE']).toBeUndefined()
  },
)

test(
  '`souk configure` rotates secrets on all hosts, and --sync later updates a host that was down during a change',
  requirements,
  async () => {
    const { a, b, c, read, write, waitForTroubles } = await createShop()
    const key = `k2:${'A'.repeat(44)}\n`
    await a.configure({ SOUK_SECRET_FILE: write('secret', a.files.readFile('cluster-secret') + key) })
    await a.configure({ SOUK_SECRET_FILE: write('secret', key) })
    expect(read('cluster-secret')).toEqual([key, key, key])

    await c.machine.control('stop')
    const token = { SOUK_ADMIN_TOKEN_FILE: write('token', 'a-new-token-of-the-admin') }
    await expect(a.configure(token)).rejects.toThrow(
      /nothing was changed.\ndebian-127-0-42-3 can't be changed/,
    )
    expect((await a.configure(token, { yes: true })).exitCode).toBe(1)
    expect(a.machine.starts).toBe(1)
    expect(b.machine.starts).toBe(1)
    await c.machine.control('start')
    await waitForTroubles(
      'debian-127-0-42-3 differs from debian and debian-127-0-42-2 in --admin-token-file.',
    )
    const former = b.files.readFile('recovery-file')!
    await b.configure(
      { SOUK_BACKUP_KEY_FILE: write('key', await createBackupKey()) },
      { sync: true, yes: true },
    )
    expect([a, b, c].map(({ machine }) => machine.starts)).toEqual([2, 2, 3])
    expect(b.files.readFile(`recovery-file.${former.trim().slice(-9)}`)).toBe(former)
    expect(c.files.settings['SOUK_HTTPS']).toMatch(/^127\.0\.42\.3:/)
    await waitForTroubles()
  },
)
