/** `souk join` and `souk token` add hosts to a shop, with real nodes and sockets. */

import { existsSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { fetchClusterStatus } from '#cli/client.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { createHosts, requirements } from './hosts.ts'

test(
  '`souk init` and `souk join` grow a shop to three hosts, and are safe to repeat',
  requirements,
  async () => {
    const { a, b, c, directory, port } = await createHosts()
    const smtpFile = join(directory, 'smtp')
    writeFileSync(smtpFile, 'smtp://127.0.0.1:1')
    const revoked = await a.init({}, { SOUK_SMTP_URL_FILE: smtpFile })
    const secret = a.files.readFile('cluster-secret')
    const token = await a.init()
    expect((await a.configure({})).text).toContain(`don't respond: 127.0.42.2:${port + 2}, 127.0.42.3:`)
    await a.souk('token', 'revoke', revoked)
    await expect(b.join(revoked)).rejects.toThrow('expired or was revoked')
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 600_000 })
    await expect(b.join(token).finally(() => vi.useRealTimers())).rejects.toThrow('ahead of that of debian')
    await expect(b.init()).rejects.toThrow('would have two shops')
    await expect(b.join(token, { SOUK_P2P_PUBLIC: `127.0.42.2:${port + 5}` })).rejects.toThrow(
      "debian can't connect to this host",
    )
    expect(existsSync(b.machine.configDirectory)).toBe(false)

    await Promise.all([b.join(token), c.join(token)])
    expect((await c.join(revoked)).text).toContain(
      'debian-127-0-42-3 has joined https://shop.localhost, which now has 3 hosts',
    )
    for (const { files, machine } of [a, b, c]) {
      expect(files.readFile('cluster-secret')).toEqual(secret)
      expect(files.readFile('smtp-url')).toBe('smtp://127.0.0.1:1')
      expect(machine.starts).toBe(1)
      expect(statSync(join(machine.configDirectory, 'admin-token')).mode & 0o777).toBe(0o640)
      expect(files.stored).not.toHaveProperty('SOUK_EXPECT')
    }
    await expect(a.init({ domain: 'other.localhost' })).rejects.toThrow('configure --public-url')
    await expect(b.configure({ SOUK_CURRENCY: 'EUR' })).rejects.toThrow('only to a new shop')
    await b.configure({ SOUK_SMTP_URL_FILE: '' }, { local: true })
    expect(b.files.readFile('smtp-url')).toBeNull()
    expect(b.machine.starts).toBe(2)

    await b.souk('status', '--wait', '1m')
    await a.loseDisk()
    await expect(a.init()).rejects.toThrow('this host had a shop')
    await until(
      'b has seen it die',
      async () => (await fetchClusterStatus(b.files.url))?.members[0]?.alive === false,
    )
    const next = (await b.souk('token', 'create')).replace('sudo souk join ', '')
    await expect(a.join(next)).rejects.toThrow('souk replace debian`')
    await b.souk('replace', 'debian', '--yes')
    expect((await a.join(next)).text).toMatch(/^debian has joined .+ 3 hosts/)
    await c.souk('remove', 'debian-127-0-42-3')
    await expect(c.join(next)).rejects.toThrow('To join again')
  },
)
