/** `souk init` checks a host, and restores or copies a shop, with real nodes and sockets. */

import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { canConnect } from '#server/hosts/enrollment.ts'
import { startServer } from '#test/fixtures/local-server.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { createHosts, requirements } from './hosts.ts'

test(
  '`souk init` reports all failed checks at once, and changes nothing on the host',
  requirements,
  async () => {
    const { a, port, records } = await createHosts()
    const server = createServer()
    await once(server.listen(port + 1, records.shift()), 'listening')
    onTestFinished(() => void server.close())
    const acme = {
      SOUK_TLS_CERT_FILE: '',
      SOUK_TLS_KEY_FILE: '',
      SOUK_ACME_URL: `https://127.0.42.1:${port + 1}/`,
    }
    const message = await a.init({}, { ...acme, SOUK_BACKUP_TO: '/mnt/backups' }).catch(String)
    expect(message.match(/(?<=^ {2})\w+/gm)?.toSorted()).toEqual(['acme', 'backup', 'dns', 'ports'])
    await expect(a.init({}, { SOUK_SMTP_URL: 'mail.example' })).rejects.toThrow('--smtp-url')
    expect(existsSync(a.machine.configDirectory)).toBe(false)
    expect(a.machine.starts).toBe(0)
  },
)

test(
  '`souk init` refuses if the domain also points at another running host, even if that host has only its HTTP redirect port open',
  requirements,
  async () => {
    const { a, port, records } = await createHosts()
    await using server = createServer((_, response) => response.end())
    await once(server.listen(port + 2, records[1]), 'listening')
    await expect(a.init()).rejects.toThrow('also points at 127.0.42.2')
  },
)

test(
  'on a restored copy of a shop, `souk configure` and `souk join` never write to the live shop’s backup bucket',
  requirements,
  async () => {
    const { a, b, c, directory } = await createHosts()
    const restore = join(directory, 'shop.backup')
    const credentials = join(directory, 's3')
    await a.init()
    await a.souk('backup', restore)
    await a.machine.control('stop')
    const token = await b.init({ restore, recoveryFile: a.files.settings['SOUK_RECOVERY_FILE']!, copy: true })
    const requests: string[] = []
    const port = await startServer(({ method = '' }, response) => {
      requests.push(method)
      response.writeHead(403).end()
    })
    writeFileSync(credentials, 'aws_access_key_id = id\naws_secret_access_key = secret\n')
    await b.configure({
      SOUK_BACKUP_TO: 's3://live/shop',
      SOUK_S3_ENDPOINT: `http://127.0.0.1:${port}`,
      SOUK_S3_CREDENTIALS_FILE: credentials,
    })
    await c.join(token)
    expect(requests.filter((method) => method !== 'GET')).toEqual([])
  },
)

test(
  '`souk init --restore` never overwrites an existing shop, and does not restore again when it is repeated',
  requirements,
  async () => {
    const { a, b, directory } = await createHosts()
    const restore = join(directory, 'shop.backup')
    await a.init()
    await a.souk('key', 'before', '--role', 'reader')
    await a.souk('backup', restore)
    await expect(b.init({ restore })).rejects.toThrow('add either --copy')
    await expect(a.init({ restore, copy: true })).rejects.toThrow(/Make the copy on a spare host$/)
    await expect(b.init({ restore, copy: true })).rejects.toThrow('Give the copy a name of its own')
    await expect(a.init({ restore, takeOver: true })).rejects.toThrow('--restore does not replace')
    await a.machine.control('stop')

    await expect(b.init({ restore: import.meta.filename, takeOver: true })).rejects.toThrow('backup')
    expect(existsSync(b.machine.configDirectory)).toBe(false)
    await expect(b.init({ restore, takeOver: true })).rejects.toThrow('is encrypted')
    const recoveryFile = a.files.settings['SOUK_RECOVERY_FILE']!
    await expect(
      b.init({ restore, recoveryFile, takeOver: true, domain: 'www.shop.localhost' }),
    ).rejects.toThrow('Give --domain shop.localhost.')
    await b.init({ restore, recoveryFile, takeOver: true })
    for (const name of ['cluster-secret', 'admin-token', 'backup-key'])
      expect(b.files.readFile(name)).toBe(a.files.readFile(name))
    await b.souk('key', 'after', '--role', 'reader')
    const token = await b.init({ restore, recoveryFile, takeOver: true })
    await expect(a.join(token)).rejects.toThrow('the data of another shop')
    await a.loseDisk()
    // The empty node has the ports, so the check can't recognize the host by listening there.
    await a.files.save({ SOUK_JOIN: '127.0.42.3:1' })
    await a.machine.control('start')
    await until('the empty node listens', () => canConnect(a.files.settings['SOUK_P2P'] ?? ''))
    await a.join(token)
    expect(await a.souk('key')).toMatch(/before.+\nafter/)
  },
)
