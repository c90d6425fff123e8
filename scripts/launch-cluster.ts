/** Runs the launcher for launch-cluster.sh, once that script has installed Node.js and the packages. */

import { formatVariableWarning, listUnknownVariables } from '#cli/commands.ts'
import { progress, setCaller } from '#cli/local/caller.ts'
import { runLauncher } from '#cli/local/launcher.ts'
import { nodeFlags } from '#server/flags/flags.ts'

setCaller({ name: 'launch-cluster.sh', souk: 'scripts/souk' })
for (const name of await listUnknownVariables(process.env, nodeFlags)) progress(formatVariableWarning(name))
await runLauncher(process.argv.slice(2))
