/** Runs the pods of a real API server under podman, in the place of a kubelet. */

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '#test/fixtures/real-cluster.ts'
import { directory, sh, startDaemon } from '#test/production/shell.ts'
import { publicAddress } from './shop.ts'

type Volume = {
  name: string
  secret?: { secretName: string; items?: { key: string; path: string }[] }
  persistentVolumeClaim?: { claimName: string }
}
type Container = {
  args?: string[]
  env?: { name: string; value?: string; valueFrom?: { fieldRef: { fieldPath: string } } }[]
  envFrom: { secretRef: { name: string } }[]
  volumeMounts: { name: string; mountPath: string; readOnly?: boolean }[]
}
type Pod = {
  metadata: { name: string; namespace: string }
  spec: {
    subdomain?: string
    securityContext: { runAsUser: number; fsGroup: number }
    containers: [Container]
    volumes: Volume[]
  }
}

const get = async <T>(what: string): Promise<T> => JSON.parse(await sh(`kubectl get -o json ${what}`)) as T

/** Starts etcd, the API server, and the controllers that turn StatefulSets and jobs into pods. */
export async function startControlPlane(): Promise<void> {
  process.env['KUBECONFIG'] = join(directory, 'kubeconfig')
  await sh(`
    openssl genrsa -out accounts.key 2048
    echo secret,admin,admin,system:masters >tokens.csv
    kubectl config set-cluster test --server https://127.0.0.1:6443 --insecure-skip-tls-verify
    kubectl config set-credentials admin --token secret
    kubectl config set-context test --cluster test --user admin
    kubectl config use-context test`)
  startDaemon('etcd', 'exec etcd')
  startDaemon(
    'kube-apiserver',
    `exec kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates \
      --advertise-address ${publicAddress} --service-cluster-ip-range 10.96.0.0/16 \
      --token-auth-file tokens.csv --service-account-issuer test \
      --service-account-key-file accounts.key --service-account-signing-key-file accounts.key`,
  )
  await until('the API server is ready', () => sh('kubectl get --raw /readyz').catch(() => null), 120_000)
  startDaemon(
    'kube-controller-manager',
    'exec kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0',
  )
}

/** Creates a namespace that admits only restricted pods, with a network, and makes it the current one. */
export async function useNamespace(name: string): Promise<void> {
  const label = 'pod-security.kubernetes.io'
  await sh(`
    kubectl create namespace ${name}
    kubectl label namespace ${name} ${label}/enforce=restricted ${label}/warn=restricted
    kubectl config set-context --current --namespace ${name}
    podman network create ${name}`)
  await until('pods can be created', () => sh('kubectl get serviceaccount default').catch(() => null))
}

async function readSecret(name: string): Promise<Record<string, string>> {
  const { data } = await get<{ data: Record<string, string> }>(`secret ${name}`)
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]))
}

/** Returns the directory of a volume. It belongs to root, and only `fsGroup` lets the pod write to it. */
async function prepareVolume({ metadata, spec }: Pod, volume: Volume): Promise<string> {
  const claim = volume.persistentVolumeClaim?.claimName
  const path = join(directory, metadata.namespace, claim ?? `${metadata.name}-${volume.name}`)
  mkdirSync(claim === undefined ? path : join(path, 'lost+found'), { recursive: true })
  if (volume.secret !== undefined) {
    const { secretName, items } = volume.secret
    for (const [key, value] of Object.entries(await readSecret(secretName))) {
      const file = items === undefined ? key : items.find((item) => item.key === key)?.path
      if (file !== undefined) writeFileSync(join(path, file), value)
    }
  }
  await sh(`chgrp -R ${spec.securityContext.fsGroup} "$1"; chmod -R g+rwX "$1"; chmod g+s "$1"`, path)
  return path
}

/**
 * Runs the pod with a label in a container of the same name, with the DNS names of the headless Service.
 * @returns The output of a job, or the IP address of a node.
 * @throws If a job fails.
 */
export async function runPod(label: string): Promise<string> {
  const list = () => get<{ items: Pod[] }>(`pods --selector ${label}`)
  const pod = await until(`a pod with ${label} is admitted`, async () => (await list()).items[0])
  const { name, namespace } = pod.metadata
  const { containers, volumes, subdomain, securityContext } = pod.spec
  const [{ args = [], env = [], envFrom, volumeMounts }] = containers
  // Kubernetes sets such variables for the Service `souk`.
  const variables: Record<string, string> = { SOUK_PORT: 'tcp://10.96.0.2:80', SOUK_SERVICE_PORT: '80' }
  const expand = (text: string) =>
    text.replaceAll(/\$\((\w+)\)/g, (all, key: string) => variables[key] ?? all)
  for (const { secretRef } of envFrom) Object.assign(variables, await readSecret(secretRef.name))
  for (const { name: key, value = '', valueFrom } of env)
    variables[key] = valueFrom?.fieldRef.fieldPath === 'metadata.name' ? name : expand(value)

  const options = [
    `--name=${name}`,
    `--hostname=${name}`,
    `--network=${namespace}`,
    `--user=${securityContext.runAsUser}`,
    `--group-add=${securityContext.fsGroup}`,
    ...'--read-only --read-only-tmpfs=false --cap-drop=all --image-volume=ignore --no-healthcheck'.split(' '),
    ...Object.entries(variables).map(([key, value]) => `--env=${key}=${value}`),
  ]
  for (const { name: volumeName, mountPath, readOnly } of volumeMounts) {
    const volume = volumes.find((each) => each.name === volumeName)
    assert(volume !== undefined)
    options.push(`--volume=${await prepareVolume(pod, volume)}:${mountPath}:${readOnly ? 'ro' : 'rw'}`)
  }
  const run = (...more: string[]) => sh('podman run "$@"', ...options, ...more, 'souk', ...args.map(expand))
  if (subdomain === undefined) return await run()
  await run('--detach', `--network-alias=${subdomain}`, `--network-alias=${name}.${subdomain}`)
  return await sh(`podman inspect --format '{{.NetworkSettings.Networks.${namespace}.IPAddress}}' ${name}`)
}
