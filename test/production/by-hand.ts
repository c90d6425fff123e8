/**
 * `npm run hosts -- [--dns] [FILE...]`: starts empty hosts with these files in the home directory, to try the guide
 * by hand.
 */

import { cpSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'
import { startInternet } from './internet.ts'
import { directory, readSetting } from './shell.ts'

const { values, positionals } = parseArgs({ options: { dns: { type: 'boolean' } }, allowPositionals: true })
for (const file of positionals) cpSync(file, join(directory, 'home', basename(file)))
const { s3 } = await startInternet({ hasRealDns: values.dns === true })
const on = join(directory, 'on')
const script = `#!/bin/sh
PATH=${directory}:$PATH exec nsenter --target ${readSetting('PID')} \
  --net --mount --pid --cgroup --wdns=${directory} "$@"\n`
writeFileSync(on, script, { mode: 0o755 })
console.log(`The hosts a, b and c run until you press Ctrl-C.
  ${on} a [COMMAND]   runs a shell or a command on host a
  ${on} COMMAND       runs a command where the shopper is; root.pem there is the certificates' root
The bucket: --backup-to ${s3.url}/shop --s3-endpoint ${s3.endpoint} --s3-credentials-file s3-credentials`)
if (values.dns)
  console.log(`The hosts are at 10.77.0.11 to 13. shop.example has no records yet. To create some:
  edit ${join(directory, 'records')}, and run ${on} publish-records`)
