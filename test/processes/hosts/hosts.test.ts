/** `souk init`, `join`, `configure` and `token`, with real nodes and sockets. */

import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ClusterClient, fetchClusterStatus } from '../../../cli/client.ts'
import type { CliCommand } from '../../../cli/command.ts'
import { loadCommand, loadCommands } from '../../../cli/commands.ts'
import { configure } from '../../../cli/host/configure.ts'
import type { CheckName } from '../../../cli/host/flags.ts'
import { Host } from '../../../cli/host/host.ts'
import { init } from '../../../cli/host/init.ts'
import { join } from '../../../cli/host/join.ts'
import { waitForLease } from '../../../cli/restart.ts'
import { createBackupKey } from '../../../node/process/backup/backup-key.ts'
import { parseCommandLine, type Variables } from '../../../node/process/flags/command-line.ts'
import { canConnect } from '../../../node/process/hosts/enrollment.ts'
import { makeCertificate } from '../../fixtures/certificate.ts'
import { startServer } from '../../fixtures/local-server.ts'
import { claimBasePort } from '../../fixtures/ports.ts'
import { until } from '../../fixtures/real-cluster.ts'
import { linux, needs, program } from '../../harness/requirements.ts'
import { LoopbackMachine } from './loopback-machine.ts'

const flags = {
  domain: 'shop.localhost',
  restore: null as string | null,
  to: null,
  cluster: null,
  allowIncomplete: false,
  force: false,
  takeOver: false,
  copy: false,
  recoveryFile: null as string | null,
  skipChecks: null as CheckName[] | null,
  wait: 90_000,
  yes: false,
  local: false,
  sync: false,
}
const requirements = needs(linux, program('openssl'))

async function createHosts() {
  const directory = mkdtempSync(joinPath(tmpdir(), 'souk-hosts-'))
  const { port, release } = await claimBasePort()
  onTestFinished(() => release().then(() => rmSync(directory, { recursive: true })))
  const records = ['127.0.42.1', '127.0.42.2', '127.0.42.3']
  const { key, certificate } = makeCertificate(directory, flags.domain)
  const create = (address: string) => {
    const machine = new LoopbackMachine(joinPath(directory, address), async () => records)
    onTestFinished(() => machine.control('stop').then(() => machine.closeSocket()))
    const files = new Host(machine)
    const listen = Object.fromEntries(
      ['HTTP', 'HTTPS', 'HTTP_REDIRECT', 'P2P'].map((name, index) => [
        `SOUK_${name}`,
        `${address}:${port + index}`,
      ]),
    )
    const first = { ...listen, SOUK_TLS_CERT_FILE: certificate, SOUK_TLS_KEY_FILE: key }
    return {
      machine,
      files,
      init: async (more: Partial<typeof flags> = {}, variables: Variables = {}) => {
        const { json } = await init(machine, {
          flags: { ...flags, ...more },
          variables: { ...first, ...variables },
        })
        return (json as { joinToken: string }).joinToken
      },
      join: (token: string, variables: Variables = {}) =>
        join(machine, token, { flags, variables: { ...listen, ...variables } }),
      configure: (
        variables: Variables,
        more: Partial<typeof flags> = {},
        signal = new AbortController().signal,
      ) => configure(machine, { flags: { ...flags, ...more }, variables, signal }),
      souk: async (name: string, ...args: string[]) => {
        const command = (await loadCommand(name)) as CliCommand
        const variables = { ...files.settings, SOUK_URL: files.url }
        const call = parseCommandLine(command, args, variables)
        return (await command.run({ ...call, variables, commands: loadCommands }))?.text ?? ''
      },
      loseDisk: async () => {
        await machine.control('stop')
        rmSync(machine.dataDirectory, { recursive: true })
      },
    }
  }
  return {
    directory,
    port,
    records,
    a: create('127.0.42.1'),
    b: create('127.0.42.2'),
    c: create('127.0.42.3'),
  }
}

test('init names all problems at once, and changes nothing', requirements, async () => {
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
})

test('init notices a host of the domain that has only its redirect port open', requirements, async () => {
  const { a, port, records } = await createHosts()
  await using server = createServer((_, response) => response.end())
  await once(server.listen(port + 2, records[1]), 'listening')
  await expect(a.init()).rejects.toThrow('also points at 127.0.42.2')
})

test('configure keeps a single host private, reachable and able to start', requirements, async () => {
  const { a, directory, port } = await createHosts()
  await a.init()
  const client = new ClusterClient(a.files.url, a.files.settings['SOUK_ADMIN_TOKEN_FILE'])
  await expect(waitForLease(client, 10_000)).rejects.toThrow(
    /^debian is the only node.+ restarts\. To restart anyway/,
  )
  await expect(a.configure({ SOUK_HTTP: '' })).rejects.toThrow('public and unencrypted')

  const secretFile = joinPath(directory, 'secret')
  const key = `k2:${'A'.repeat(44)}\n`
  const setSecret = (text: string) => {
    writeFileSync(secretFile, text)
    return a.configure({ SOUK_SECRET_FILE: secretFile })
  }
  await expect(setSecret(key)).rejects.toThrow('none of the current keys')
  await setSecret(`${a.files.readFile('cluster-secret')}${key}`)
  await setSecret(key)

  const theme = joinPath(directory, 'theme')
  mkdirSync(theme)
  writeFileSync(joinPath(theme, 'theme.json'), '{"name": "Kiln"}')
  await a.configure({ SOUK_THEME: theme })
  rmSync(theme, { recursive: true })
  await a.configure({ SOUK_P2P: `127.0.42.1:${port + 5}` })
  expect(a.files.readFile('theme/theme.json')).toContain('Kiln')
  expect(a.files.stored['SOUK_P2P_PUBLIC']).toBe(`127.0.42.1:${port + 5}`)
})

test('configure waits for a node that is starting, so that it can go back', requirements, async () => {
  const { a } = await createHosts()
  await a.init()
  a.machine.fatalVariable = 'SOUK_ZONE'
  await a.machine.restart()
  await expect(a.configure({ SOUK_ZONE: 'north' }, { local: true })).rejects.toThrow(
    'previous settings again',
  )
  expect(a.files.stored['SOUK_ZONE']).toBeUndefined()
})

test('a shop grows to three hosts, and each command can be repeated', requirements, async () => {
  const { a, b, c, directory, port } = await createHosts()
  const smtpFile = joinPath(directory, 'smtp')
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
    expect(statSync(joinPath(machine.configDirectory, 'admin-token')).mode & 0o777).toBe(0o640)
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
})

async function createShop() {
  const hosts = await createHosts()
  const { a, b, c } = hosts
  const token = await a.init()
  await Promise.all([b.join(token), c.join(token)])
  const read = (name: string) => [a, b, c].map(({ files }) => files.readFile(name))
  const write = (name: string, text: string): string => {
    writeFileSync(joinPath(hosts.directory, name), text)
    return joinPath(hosts.directory, name)
  }
  const waitForTroubles = (...sentences: string[]) =>
    expect
      .poll(async () => (await fetchClusterStatus(a.files.url))?.condition.troubles, { timeout: 30_000 })
      .toMatchObject(sentences.map((sentence) => ({ sentence })))
  await waitForTroubles()
  return { ...hosts, read, write, waitForTroubles }
}

test('configure changes all hosts, or none', requirements, async () => {
  const { a, b, c, read, write, waitForTroubles } = await createShop()
  const smtp = { SOUK_SMTP_URL_FILE: write('smtp', 'smtp://127.0.0.1:1') }
  const readAll = () => ['souk.env', 'recovery-file', 'smtp-url'].map(read)
  const before = readAll()
  c.machine.fatalVariable = 'SOUK_SMTP_URL_FILE'
  await expect(a.configure(smtp)).rejects.toThrow(
    /^debian-127-0-42-3: the node has exited[^]*--fatal[^]*settings again[^]*back on debian-127-0-42-2/,
  )
  expect(readAll()).toEqual(before)
  expect([a, b, c].map(({ machine }) => machine.starts)).toEqual([3, 3, 3])
  await waitForTroubles()

  c.machine.fatalVariable = ''
  await expect(a.configure(smtp, {}, AbortSignal.abort())).rejects.toThrow('interrupted')
  expect(readAll()).toEqual(before)

  // No certificate authority responds, so HTTPS would close on one host after the other.
  const acme = { SOUK_TLS_CERT_FILE: '', SOUK_TLS_KEY_FILE: '', SOUK_ACME_URL: 'https://127.0.0.1:1/' }
  await expect(a.configure(acme, { skipChecks: ['acme'], wait: 0 })).rejects.toThrow('HTTPS did not open')
  expect(readAll()).toEqual(before)
  await waitForTroubles()

  // More than one window of the connection.
  const large = { NODE_EXTRA_CA_CERTS: write('ca', a.files.readFile('tls-cert')!.padEnd(300_000, ' ')) }
  expect((await b.configure({ ...smtp, ...large, SOUK_ZONE: 'north' })).exitCode).toBe(0)
  expect(read('smtp-url')).toEqual(Array(3).fill('smtp://127.0.0.1:1'))
  expect(new Set(read('recovery-file')).size).toBe(1)
  expect([a, b, c].map(({ files }) => files.stored['SOUK_ZONE'])).toEqual([undefined, 'north', undefined])
  await waitForTroubles()
})

test('configure rotates secrets, and brings a host in line that it had to skip', requirements, async () => {
  const { a, b, c, read, write, waitForTroubles } = await createShop()
  const key = `k2:${'A'.repeat(44)}\n`
  await a.configure({ SOUK_SECRET_FILE: write('secret', a.files.readFile('cluster-secret') + key) })
  await a.configure({ SOUK_SECRET_FILE: write('secret', key) })
  expect(read('cluster-secret')).toEqual([key, key, key])

  await c.machine.control('stop')
  const token = { SOUK_ADMIN_TOKEN_FILE: write('token', 'a-new-token-of-the-admin') }
  await expect(a.configure(token)).rejects.toThrow(/nothing was changed.\ndebian-127-0-42-3 can't be changed/)
  expect((await a.configure(token, { yes: true })).exitCode).toBe(1)
  expect(a.machine.starts).toBe(1)
  expect(b.machine.starts).toBe(1)
  await c.machine.control('start')
  await waitForTroubles('debian-127-0-42-3 differs from debian and debian-127-0-42-2 in --admin-token-file.')
  const former = b.files.readFile('recovery-file')!
  await b.configure(
    { SOUK_BACKUP_KEY_FILE: write('key', await createBackupKey()) },
    { sync: true, yes: true },
  )
  expect([a, b, c].map(({ machine }) => machine.starts)).toEqual([2, 2, 3])
  expect(b.files.readFile(`recovery-file.${former.trim().slice(-9)}`)).toBe(former)
  expect(c.files.settings['SOUK_HTTPS']).toMatch(/^127\.0\.42\.3:/)
  await waitForTroubles()
})

test('configure and join on a copy leave the bucket alone', requirements, async () => {
  const { a, b, c, directory } = await createHosts()
  const restore = joinPath(directory, 'shop.backup')
  const credentials = joinPath(directory, 's3')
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
})

test('init restores a backup once, and never over a shop', requirements, async () => {
  const { a, b, directory } = await createHosts()
  const restore = joinPath(directory, 'shop.backup')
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
})
