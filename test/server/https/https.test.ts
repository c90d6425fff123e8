import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { parseFlags } from '#server/flags/flags.ts'
import { readOwnCertificate } from '#server/https/https.ts'
import { createCipher } from '#server/secrets/cipher.ts'
import { makeCertificate } from '#test/fixtures/certificate.ts'
import { createKeyring } from '#test/fixtures/simulated-domain.ts'
import { needs, program } from '#test/harness/requirements.ts'
import { dayMs } from '#util/durations.ts'

const needed = '--name=n1 --data=d --http=127.0.0.1:1 --p2p=127.0.0.1:2 --secret-file=s --admin-token-file=a'
const https = '--https=[::]:443 --public-url=https://Shop.example.com'
const parse = (flags: string) => parseFlags(`${needed} ${flags}`.split(' ')).https

test.each([
  ['--public-paths=/docs', 'no effect without --https'],
  ['--https=[::]:443 --public-url=http://shop.test', 'give --public-url'],
  ['--https=[::]:443 --public-url=https://[2001:db8::1]', 'ACME needs a domain'],
  [https, 'give --http-redirect'],
  [`${https} --tls-cert-file=c`, 'give both'],
  [
    `${https} --tls-cert-file=c --tls-key-file=k --acme-email=a@example.com`,
    'no effect with --tls-cert-file',
  ],
  [`${https} --acme-url=http://ca.test/`, '--acme-url: '],
  [`${https} --public-paths=/docs,/admin`, '/cluster, /metrics or /docs'],
])('the invalid HTTPS flags %s are refused', (flags, message) => {
  expect(() => parse(flags)).toThrow(message)
})

test(
  'the operator’s own certificate may be a wildcard, but must be in PEM format and currently valid',
  needs(program('openssl')),
  () => {
    const directory = mkdtempSync(join(tmpdir(), 'souk-tls-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    makeCertificate(directory, '*.example.com')
    const read = (chain = 'certificate', key = 'key') =>
      readOwnCertificate(parse(`${https} --tls-cert-file=${chain} --tls-key-file=${key}`), (name) =>
        readFileSync(join(directory, `${name}.pem`), 'utf8'),
      )!
    const { notBeforeMs, notAfterMs } = read()
    expect(notAfterMs - notBeforeMs).toBe(dayMs)
    expect(() => read('key')).toThrow('the certificate is not in PEM format')
    expect(() => read('certificate', 'certificate')).toThrow('the key is not an unencrypted private key')
    using now = vi.spyOn(Date, 'now').mockReturnValue(notAfterMs)
    expect(read).toThrow('the certificate expired at')
    now.mockReturnValue(notBeforeMs - 1)
    expect(read).toThrow('the certificate is not valid before')
  },
)

test('a text encrypted under the cluster secret can be decrypted with any one of its keys, but not after tampering', () => {
  const cipher = createCipher(createKeyring('a', 'b'))
  const encrypted = cipher.encrypt('text')
  expect(['a', 'b', 'c'].map((word) => createCipher(createKeyring(word)).decrypt(encrypted))).toEqual([
    'text',
    'text',
    null,
  ])
  expect(
    cipher.decrypt(Object.fromEntries(Object.entries(encrypted).map(([id, text]) => [id, `AAAA${text}`]))),
  ).toBeNull()
})
