import { askPeers } from '#node/core/ask-peers.ts'
import type { Core } from '#node/core/core.ts'
import { SoukError } from '#util/errors.ts'
import { overloaded } from '#util/timing.ts'
import { importJobsRpc, importPreviewedRpc } from './messages.ts'

type FindImports = (id: string | null) => readonly object[]
/**
 * A request to import a file that was uploaded for a preview. `by` and `role` identify the staff member. If
 * `choice` is set (a different mapping of columns, for example), the file is previewed again instead of
 * imported.
 */
type PreviewRequest = {
  readonly by: string
  readonly role: string
  readonly choice?: Readonly<Record<string, string | undefined>> | undefined
}
type ImportPreviewed = (id: string, importer: PreviewRequest) => Promise<string | null>

/**
 * Finds import jobs across the cluster. Jobs are local to the node that runs them, so lookups fan out to all
 * members.
 */
export function createImportFinder(core: Core) {
  const { rpc } = core
  let findOwn: FindImports = () => []
  let importOwn: ImportPreviewed = () => Promise.resolve(null)
  rpc.handle(importJobsRpc, async (_from, { id }) => ({ imports: [...findOwn(id)] }))
  rpc.handle(importPreviewedRpc, async (_from, { id, ...importer }) => ({
    id: await importOwn(id, importer),
  }))

  return {
    /** Registers the HTTP layer's callbacks that look up local import jobs and import a previewed file. */
    register(find: FindImports, importPreviewed: ImportPreviewed): void {
      findOwn = find
      importOwn = importPreviewed
    },

    /**
     * Starts importing a previewed file on the node that stores it. Returns the job id, or null if no node has
     * the file.
     * @throws SoukError `outcome-unknown` if a node does not respond.
     */
    async importPreviewed(id: string, importer: PreviewRequest): Promise<string | null> {
      const own = await importOwn(id, importer)
      if (own !== null) return own
      const responses = await askPeers(core, importPreviewedRpc, { id, ...importer })
      const jobId = responses.find((response) => (response?.id ?? null) !== null)?.id ?? null
      // Don't report "not found" if a node did not respond: that node may have the file and may have started
      // the import.
      if (jobId === null && responses.includes(null))
        throw new SoukError('outcome-unknown', 'a node did not respond, and may have started the import')
      return jobId
    },

    /** Returns the job with this id, or all jobs if `id` is null, from every member that responds. */
    async find(id: string | null): Promise<object[]> {
      const own = findOwn(id)
      if (id !== null && own.length > 0) return [...own]
      const found = await askPeers(core, importJobsRpc, { id })
      const all = [...own, ...found.flatMap((response) => response?.imports ?? [])]
      // Don't report "not found" if a node did not respond: that node may have the job. Ask the client to retry
      // instead.
      if (id !== null && all.length === 0 && found.includes(null))
        throw overloaded('a node that may have the import did not respond')
      return all
    },
  }
}
