// @module-tag slow

/** `souk configure` undoes a change that fails on a host, with real nodes and sockets. */

import { expect, test } from 'vitest'
import { createShop, requirements } from './hosts.ts'

test(
  '`souk configure` applies a change to all hosts, or rolls it back on all hosts if it fails on one',
  requirements,
  async () => {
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
  },
)
