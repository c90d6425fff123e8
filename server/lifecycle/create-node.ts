/**
 * Creates the node with the production implementations of its dependencies (ports), such as the network and
 * the clock. The simulator substitutes its own.
 */

import type { HttpApp } from '#http/app.ts'
import { currentActor } from '#http/core/auth/actor.ts'
import { currentTrace } from '#http/core/server/trace.ts'
import { resizeImage } from '#http/shop/images/resize.ts'
import { imageUploadSizeBytesMax } from '#http/shop/images/uploads.ts'
import { createTransport } from '#node/core/network/transport.ts'
import type { OpenedStores } from '#node/core/state/databases.ts'
import type { ShopStores } from '#node/modules.ts'
import { SoukNode } from '#node/node.ts'
import { createDnsPorts } from '#server/dns/ports.ts'
import { featureParts } from '#server/features.ts'
import { createEnrollmentHandler } from '#server/hosts/enrollment.ts'
import { createChangeHandler } from '#server/hosts/setting-changes.ts'
import { createHttpsPorts } from '#server/https/https.ts'
import { application } from '#server/modules.ts'
import { createDownloader } from '#server/network/downloader.ts'
import { createUrlCheck, createHttpPoster } from '#server/network/http-client.ts'
import { ServiceClocks } from '#server/network/service-clocks.ts'
import { createGatewayPorts } from '#server/payment-gateways/ports.ts'
import { readCpuTimeMs, startLoadMeter } from '#server/runtime/load-meter.ts'
import { readDiskSpace, systemPasswordHasher } from '#server/runtime/system.ts'
import { CacheDirectory } from '#server/storage/cache-directory.ts'
import { ImageDirectory, getImageDirectory } from '#server/storage/image-directory.ts'
import type { ProcessContext } from './context.ts'
import { fail } from './stop.ts'

function createPeerTransport(context: ProcessContext, stores: ShopStores, getNode: () => SoukNode) {
  const { flags, variables, keyring, logger, clock, random } = context
  return createTransport({
    identity: stores.log.identity(),
    listen: flags.p2pListen,
    announce: flags.nodeConfig.p2p,
    enroll: createEnrollmentHandler({
      api: () => getNode().api,
      keyring,
      logger,
      variables,
    }),
    configure: createChangeHandler({ keyring, logger, socketPath: flags.configureSocket }),
    keyring,
    logger,
    clock,
    random,
  })
}

/** Creates the node without starting it. `getHttpApp` is called only once the node runs. */
export function createNode(
  context: ProcessContext,
  stores: OpenedStores & ShopStores,
  getHttpApp: () => HttpApp,
): SoukNode {
  const { flags, reloadable, keyring, logger, clock, random, dns, gateways } = context
  const toPrivate = flags.webhooksToPrivateAddresses
  const serviceClocks = new ServiceClocks(clock)
  const node: SoukNode = new SoukNode(application, {
    nodeConfig: context.ownAddress.nodeConfig,
    release: context.version,
    machineId: context.machineId,
    clock,
    random,
    transport: createPeerTransport(context, stores, () => node),
    stores,
    imageStorage: new ImageDirectory(getImageDirectory(flags.dataDirectory)),
    cacheStorage: new CacheDirectory(flags.dataDirectory),
    hasher: systemPasswordHasher(),
    logger,
    loadPercent: startLoadMeter(clock),
    cpuTimeMs: readCpuTimeMs,
    diskSpace: () => readDiskSpace(flags.dataDirectory),
    readServiceLeadsMs: () => serviceClocks.readLeadsMs(),
    post: createHttpPoster({ toPrivate }),
    checkUrl: createUrlCheck({ toPrivate }),
    download: createDownloader({ toPrivate, sizeBytesMax: imageUploadSizeBytesMax }),
    resizeImage,
    gatewayPorts: createGatewayPorts(gateways, () => reloadable.files.gatewaySecrets, flags.publicUrl),
    serializeEvent: (event, mayHaveLinks) =>
      featureParts.events.serialize(
        event,
        node.api.catalog.currency(),
        mayHaveLinks ? context.passwordLinks : null,
      ),
    smtp: () => reloadable.files.smtp,
    mailedEvents: featureParts.mailedEvents,
    composeMail: (...request) => getHttpApp().composeMail(...request),
    alertAfterMs: flags.alertAfter,
    heartbeatUrl: () => reloadable.files.heartbeatUrl,
    readSharedSettings: () => reloadable.sharedSettings,
    readShopProfile: () => getHttpApp().readShopProfile(),
    extensionCode: {
      loaded: context.extensions,
      handleEvent: (...call) => getHttpApp().handleEvent(...call),
    },
    https: flags.https && createHttpsPorts(flags.https, keyring, dns, () => reloadable.files.certificate),
    dns: flags.https && createDnsPorts(flags.https),
    signer: keyring,
    currentTrace,
    currentActor,
    onFatal: (error) => fail(logger, error, 'this node cannot continue'),
    ...context.backupTarget.ports,
  })
  return node
}
