/** Souk's SMTP client against Postfix. */

import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createSmtpClient } from '#server/mail/smtp-client.ts'
import { parseSmtpUrl } from '#server/mail/smtp-url.ts'
import { makeCertificate } from '#test/fixtures/certificate.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { linux, needs, program } from '#test/harness/requirements.ts'

const root = { name: 'root', isMet: process.getuid?.() === 0, remedy: null }
const services = ['cleanup', 'rewrite:trivial-rewrite', 'tlsmgr', 'proxymap', 'anvil']

/**
 * Starts a Postfix that only queues. It requires TLS, has a certificate for another name, and refuses an
 * address in EHLO.
 */
async function startPostfix(): Promise<number> {
  const ports = await claimBasePort()
  const directory = mkdtempSync(join(tmpdir(), 'souk-postfix-'))
  chmodSync(directory, 0o755)
  const config = join(directory, 'config')
  const queue = join(directory, 'queue')
  for (const path of [config, queue]) mkdirSync(path)
  const { key, certificate } = makeCertificate(directory, 'mail.example.org')
  const settings = `compatibility_level = 3.6
queue_directory = ${queue}
data_directory = ${directory}/data
myhostname = mail.example.org
inet_protocols = ipv4
mynetworks = 127.0.0.0/8
alias_maps =
in_flow_delay = 0
smtpd_peername_lookup = no
smtpd_tls_security_level = encrypt
smtpd_tls_chain_files = ${key}, ${certificate}
smtpd_helo_restrictions = check_helo_access regexp:{ {/^\\[/ REJECT no address literal} },
  reject_non_fqdn_helo_hostname
`
  writeFileSync(join(config, 'main.cf'), settings)
  const lines = services.map((service) => {
    const [name, command = name] = service.split(':')
    return `${name} unix ${name === 'cleanup' ? 'n' : '-'} - n - ${name === 'tlsmgr' ? 1 : 0} ${command}\n`
  })
  writeFileSync(join(config, 'master.cf'), `127.0.0.1:${ports.port} inet n - n - - smtpd\n${lines.join('')}`)
  const run = (command: string) => execFileSync('postfix', ['-c', config, command], { stdio: 'ignore' })
  run('start')
  onTestFinished(async () => {
    run('stop')
    rmSync(directory, { recursive: true, force: true })
    await ports.release()
  })
  return ports.port
}

test(
  'a local Postfix that requires TLS accepts mail from a machine whose host name has no domain',
  needs(linux, root, program('postfix'), program('openssl')),
  async () => {
    const { send } = createSmtpClient(
      parseSmtpUrl(`smtp://localhost:${await startPostfix()}`, 'smtp-url'),
      'web1',
    )
    const addresses = { from: 'shop@example.org', senderName: 'Kiln', to: 'ada@example.com' }
    const content = { subject: 'Hello', text: 'Hello', html: 'Hello', attachments: [] }
    const response = await send({ ...addresses, ...content, messageId: '<1@example.org>' })
    expect(response).toEqual({ failedAt: null, status: 250, text: expect.stringContaining('queued as') })
  },
)
