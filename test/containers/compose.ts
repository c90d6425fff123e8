/** Starts compose.yaml with Docker Compose, and buys while each node is killed. */

import assert from 'node:assert/strict'
import { until } from '#test/fixtures/real-cluster.ts'
import { sh } from '#test/production/shell.ts'
import { orderDuring } from '#test/production/shoppers.ts'
import {
  checkOrders,
  fetchStatusCode,
  importCatalog,
  publicAddress,
  root,
  waitForOrders,
  waitUntilHealthy,
} from './shop.ts'

const shop = 'http://localhost:8080'
const operators = 'http://localhost:8090'
const operatorPaths = ['/metrics', '/cluster', '/api/cluster', '/api/../metrics', '/admin/login']
/** Ignores the checkout's .env, which may name a real SMTP server. */
const compose = (command: string): Promise<string> =>
  sh(`cd "$1"; docker-compose --project-name souk --env-file /dev/null ${command}`, root)

async function checkPublishedPorts(): Promise<void> {
  const ports = [...(await compose('config')).matchAll(/published: "(\d+)"/g)].map(([, port]) => port)
  assert(ports.includes('8080'))
  const statusUrl = `http://${publicAddress}:8080/statusz`
  await until('an uptime monitor sees no trouble', async () => (await fetchStatusCode(statusUrl)) === 200)
  for (const path of operatorPaths) {
    for (const url of ports.map((port) => `http://${publicAddress}:${port}${path}`)) {
      // Unlike fetch, curl can send a path as it is.
      const status = await sh(`curl --path-as-is -s -m 5 -o /dev/null -w '%{http_code}' ${url} || true`)
      assert.match(status, /^(404|000)$/, `${url} is public`)
    }
    assert.equal(await fetchStatusCode(operators + path), 200, path)
  }
}

/** Kills a node's process. `podman kill` would count as a stop by hand, after which nothing restarts it. */
async function killNode(name: string): Promise<void> {
  const readPid = () => sh(`podman inspect --format '{{.State.Pid}}' souk-${name}-1`)
  await compose(`exec -T ${name} souk primary ${name}`)
  const pid = await readPid()
  process.kill(Number(pid), 'SIGKILL')
  await waitForOrders()
  await until(`${name} is restarted`, async () => !['0', pid].includes(await readPid()))
  await waitUntilHealthy(`souk-${name}-1`)
  await sh(`podman healthcheck run souk-${name}-1`)
  await until(`the balancer uses ${name} again`, async () => {
    return (await fetch(`${shop}/readyz`)).headers.get('souk-node') === name
  })
}

/** Runs the test, and prints how long orders waited. */
export async function testCompose(): Promise<void> {
  await compose('up --detach')
  await waitUntilHealthy('souk-n1-1')
  await until('the shop responds', async () => (await fetchStatusCode(shop)) === 200)
  await checkPublishedPorts()
  await importCatalog('souk-n1-1')
  for (const name of ['n1', 'n2', 'n3']) {
    const gapMs = await orderDuring(() => waitForOrders().then(() => killNode(name)), shop)
    console.log(`the primary ${name} was killed: at most ${Math.round(gapMs)} ms without an order`)
  }
  await checkOrders('souk-n1-1')

  // New containers have new addresses, and only what is in the volumes.
  const token = await compose('exec -T n1 cat /etc/souk/admin-token')
  await compose('stop')
  assert.equal(await sh(`podman inspect --format '{{.State.ExitCode}}' souk-n1-1`), '0')
  await compose('down')
  await compose('up --detach')
  await waitUntilHealthy('souk-n2-1')
  await orderDuring(waitForOrders, shop)
  await checkOrders('souk-n2-1')
  assert.equal(await compose('exec -T n1 cat /etc/souk/admin-token'), token)
}
