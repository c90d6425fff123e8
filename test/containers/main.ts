/** `npm run test:containers`: runs compose.yaml and the Kubernetes manifests under podman. See README.md. */

import { test } from 'node:test'
import { until } from '#test/fixtures/real-cluster.ts'
import { sh, startDaemon } from '#test/production/shell.ts'
import { testCompose } from './compose.ts'
import { testKubernetes } from './kubernetes.ts'
import { publicAddress } from './shop.ts'

const timeoutMs = 600_000

await sh(`ip link set lo up; ip addr add ${publicAddress} dev lo`)
process.env['DOCKER_HOST'] = 'unix:///run/podman.sock'
startDaemon('podman', 'exec podman system service --time 0 "$DOCKER_HOST"')
await until('podman responds', () => sh('podman --url "$DOCKER_HOST" version').catch(() => null))

for (const [name, run] of Object.entries({ Compose: testCompose, Kubernetes: testKubernetes }))
  void test(name, { timeout: timeoutMs }, async () => {
    try {
      await run()
    } catch (error) {
      console.log(await sh('for id in $(podman ps -aq); do podman logs --names --tail 20 $id; done'))
      throw error
    } finally {
      await sh('podman rm --all --force --time 0')
    }
  })
