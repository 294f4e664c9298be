import { programBuild } from './build.ts'
import { HOW_TO_GET_THE_COMMAND } from './command.ts'
import { GatewayError } from './errors.ts'
import { readText } from './files.ts'
import { startWatchdog } from './watchdog.ts'
import { Worker, type Backend, type Served } from './worker.ts'

export interface ServeOptions {
  /** The release whose defaults the program wants, such as `'0.7'`. It overrides the setting `Coordination:Defaults`. */
  defaults?: string | undefined
  backends?: readonly Backend[]
}

/**
 * Executes the steps of agents and voters until the gateway stops. SIGTERM, SIGINT and Ctrl+Break ask the gateway to drain.
 *
 * If the gateway dies, the process exits at once with code 1. If there is no gateway, or it refuses the agents, the
 * process exits with code 2.
 */
export async function serve(agents: readonly Served[], options: ServeOptions = {}): Promise<void> {
  // No more of the agents' code may run, because another worker will continue their steps.
  const worker = new Worker(agents, { ...options, build: programBuild(), onLost: () => exit(1, 'The connection to the gateway is lost.') })
  const address = process.env.COORDINATION_GATEWAY
  const token = process.env.COORDINATION_GATEWAY_TOKEN || tokenInFile()
  if (!address || !token) {
    exit(
      2,
      'This program needs a gateway. Start it with `coordination dev -- node FILE` or `coordination gateway -- node FILE`, ' +
        `or set COORDINATION_GATEWAY and COORDINATION_GATEWAY_TOKEN. ${HOW_TO_GET_THE_COMMAND}`,
    )
  }
  try {
    await worker.connect(address, token)
  } catch (error) {
    if (error instanceof GatewayError) exit(2, error.message)
    throw error
  }
  const drain = () => worker.send({ type: 'drain' })
  process.on('SIGTERM', drain).on('SIGINT', drain).on('SIGBREAK', drain)
  const mayStartThreads = process.permission?.has('worker') ?? true
  const stopWatchdog = worker.exitAfterMs && mayStartThreads ? startWatchdog(worker.exitAfterMs) : undefined
  await worker.ended
  stopWatchdog?.()
  process.off('SIGTERM', drain).off('SIGINT', drain).off('SIGBREAK', drain)
  // An agent's timer or connection pool would keep the process alive. The delay is for the code that follows `serve`.
  setTimeout(() => process.exit(), 2000).unref()
}

function exit(code: number, message: string): never {
  console.error(message)
  process.exit(code)
}

function tokenInFile(): string | undefined {
  const file = process.env.COORDINATION_GATEWAY_TOKEN_FILE
  try {
    return file ? readText(file).trim() : undefined
  } catch (error) {
    return exit(2, `COORDINATION_GATEWAY_TOKEN_FILE cannot be read: ${String(error)}`)
  }
}
