import { z } from '@hono/zod-openapi'
import { administrator } from '#http/core/routes/endpoint.ts'
import { responseObject } from '#http/core/routes/response-schemas.ts'
import { formatMessage } from '#util/message.ts'
import { copyStatusSchema, failureSchema, failuresPerPageMax, type CopyStatus } from './node/status.ts'
import { failuresQuery } from './schemas.ts'
import { remoteImagesOf } from './service.ts'

const path = '/api/admin/remote-images'
const statusResponse = responseObject('RemoteImages', {
  ...copyStatusSchema.shape,
  pauseReason: z.string().nullable(),
  failures: z
    .array(failureSchema.extend({ reason: z.string().describe('What went wrong, and what to do') }))
    .max(failuresPerPageMax),
})

function formatStatus(status: CopyStatus): z.output<typeof statusResponse> {
  return {
    ...status,
    pauseReason: status.pauseReason && formatMessage(status.pauseReason),
    failures: status.failures.map((failure) => ({ ...failure, reason: formatMessage(failure.reason) })),
  }
}

function startRoute(action: string, scope: 'catalog' | 'failures', summary: string) {
  return administrator('catalog:write').post(`${path}/${action}`, {
    summary,
    status: 202,
    response: statusResponse,
    handler: async ({ shop }) => {
      await remoteImagesOf(shop).copy(scope)
      return shop.responses.json(formatStatus(await remoteImagesOf(shop).status()), 202, { Location: path })
    },
  })
}

/** The endpoints that copy product images from other hosts into the cluster, and report the progress. */
export const remoteImageRoutes = [
  administrator('catalog:read').get(path, {
    summary: 'Get the progress of copying images from other hosts, and the failures',
    query: failuresQuery,
    response: statusResponse,
    problems: ['no-primary'],
    handler: async ({ shop, query }) => formatStatus(await remoteImagesOf(shop).status(query.cursor)),
  }),
  startRoute('copy', 'catalog', 'Start copying the images of all products from other hosts'),
  startRoute('retry', 'failures', 'Try again to copy the images that failed'),
]
