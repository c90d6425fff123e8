/** The worker thread that runs one snapshot job. */

import { lowerThreadPriority, serve } from '#util/thread.ts'
import { createSnapshotFile, prepareSnapshotFile } from './jobs.ts'
import type { Job } from './thread.ts'

lowerThreadPriority()
await serve((job: Job) => (job.kind === 'make' ? createSnapshotFile(job) : prepareSnapshotFile(job)))
