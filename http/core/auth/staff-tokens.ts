import { z } from 'zod'
import type { NodeApi } from '#node/api.ts'
import { signToken, verifyToken, type TokenSigner } from './tokens.ts'

/** What a staff token is for. A token signed for one purpose is rejected for any other. */
type Purpose = 'session' | 'confirmation' | 'link' | 'second-factor' | 'challenge'

const envelopeSchema = z.object({
  for: z.string(),
  cluster: z.string(),
  revision: z.int(),
  data: z.unknown(),
})

/**
 * Signs and verifies staff tokens. Tokens are bound to the cluster id, so all become invalid after a restore
 * or recovery, which may have lost their revocations.
 */
export class StaffTokens {
  readonly #node: NodeApi
  readonly #signer: TokenSigner

  constructor(node: NodeApi, signer: TokenSigner) {
    this.#node = node
    this.#signer = signer
  }

  sign(purpose: Purpose, data: object): string {
    const envelope = {
      for: purpose,
      cluster: this.#node.users.cluster(),
      revision: this.#node.people.revision(),
    }
    return signToken(this.#signer, 'staff', { ...envelope, data })
  }

  /**
   * Returns the token's data, or null if it is forged or for another purpose. The caller checks its expiry.
   */
  verify<Data>(purpose: Purpose, schema: z.ZodType<Data>, token: string): Data | null {
    const envelope = this.#open(token)
    return envelope?.for === purpose ? (schema.safeParse(envelope.data).data ?? null) : null
  }

  /**
   * Waits briefly until this node's staff records are at least as new as those of the node that issued the
   * token.
   */
  async catchUp(token: string): Promise<void> {
    const revision = this.#open(token)?.revision ?? 0
    if (revision > this.#node.people.revision()) await this.#node.records.waitForRevision(revision)
  }

  #open(token: string): z.infer<typeof envelopeSchema> | null {
    const { data } = envelopeSchema.safeParse(verifyToken(this.#signer, 'staff', token))
    return data?.cluster === this.#node.users.cluster() ? data : null
  }
}
