/** Follows docs/operating/kubernetes.md: a start, a verification, and a restore. */

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { startS3Server } from '#test/fixtures/s3-server.ts'
import { directory, sh } from '#test/production/shell.ts'
import { confirmedAtMs, orderDuring } from '#test/production/shoppers.ts'
import { runPod, startControlPlane, useNamespace } from './pods.ts'
import { checkOrders, importCatalog, publicAddress, root, waitForOrders, waitUntilHealthy } from './shop.ts'

const readPage = (name: string): string => readFileSync(join(root, 'docs/operating', name), 'utf8')
const guide = readPage('kubernetes.md')

/**
 * Runs the guide's line that starts with `start`.
 * @throws If there is none, or it fails or warns.
 */
async function follow(start: string): Promise<void> {
  const line = guide.split('\n').find((text) => text.startsWith(start))
  assert(line !== undefined, `the guide has no command ${start}`)
  await sh(line.replace('kubectl apply', '$& --validate=strict --warnings-as-errors'))
}

/** Starts the three nodes, and returns the URL of the last. */
async function startNodes(): Promise<string> {
  await follow('kubectl apply -f deploy/kubernetes/souk.yaml')
  let address = ''
  for (const index of [0, 1, 2]) address = await runPod(`apps.kubernetes.io/pod-index=${index}`)
  await waitUntilHealthy('souk-2')
  return `http://${address}:8080`
}

async function createSecrets(): Promise<void> {
  await follow('kubectl create secret generic souk ')
  await follow('kubectl create secret generic souk-backup ')
}

/** Runs the test, and prints the jobs' output. */
export async function testKubernetes(): Promise<void> {
  confirmedAtMs.clear()
  const [s3] = await Promise.all([startS3Server('rclone', { host: publicAddress }), startControlPlane()])
  const settings = (/```ini\n([^]*?)```/.exec(guide)?.[1] ?? '')
    .replace('s3://BUCKET', s3.url)
    .replace('https://s3.example', s3.endpoint)
    .replace('…', s3.credentials.accessKeyId)
    .replace('…', s3.credentials.secretAccessKey)
  writeFileSync(join(directory, 'backup.env'), settings)
  await sh(`ln -s "$1/deploy" .; ${/\(umask 077\n[^`]*/.exec(readPage('load-balancer.md'))?.[0]}`, root)
  await follow('age-keygen')

  await useNamespace('shop')
  await createSecrets()
  const url = await startNodes()
  await importCatalog('souk-0')
  await orderDuring(waitForOrders, url)
  await until('the bucket has the orders', async () => {
    const { backup } = (await (await fetch(`${url}/api/cluster`)).json()) as ClusterView
    return backup?.lagMs === 0
  })
  const keys = (await Array.fromAsync(s3.open('shop').list('shops/'))).map(({ key }) => key)
  assert(keys.length > 0 && keys.every((key) => key.endsWith('.age')), 'the backup is not encrypted')

  await follow('kubectl apply -f deploy/kubernetes/verify.yaml')
  await sh('kubectl create job verify --from cronjob/souk-verify')
  console.log(await runPod('job-name=verify'))

  await sh('podman rm --all --force --time 0')
  await useNamespace('restored')
  await createSecrets()
  await follow("sed 's/--copy]/--take-over]/' deploy/kubernetes/restore.yaml")
  console.log(await runPod('job-name=souk-restore'))
  await orderDuring(waitForOrders, await startNodes())
  await checkOrders('souk-1')
}
