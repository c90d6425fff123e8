import { anybody } from '#http/core/routes/endpoint.ts'
import { idempotencyKey } from '#http/core/routes/input.ts'
import { writeProblems } from '#http/core/routes/problems.ts'
import { keyHeader } from '#http/core/routes/request-schemas.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { submitWithdrawal } from './actions.ts'
import { receiptResponse, statementBody } from './schemas.ts'

/** The store endpoint of the withdrawal function. */
export const withdrawalRoutes = [
  anybody.post('/api/withdrawals', {
    summary:
      'Withdraw from a contract, once per Idempotency-Key. ' +
      'The response does not tell whether the order exists',
    cost: costs.remote,
    headers: keyHeader,
    isTranslated: true,
    body: statementBody,
    responses: { 201: receiptResponse },
    problems: ['too-many-requests', ...writeProblems],
    handler: ({ shop, context, body }) => submitWithdrawal({ shop, context }, body, idempotencyKey(context)),
  }),
]
