import { setMaxListeners } from 'node:events'
import { milliseconds } from './effects.ts'
import { TimeoutError } from './errors.ts'
import { currentFlow, flows, type Flow } from './scope.ts'

/** Runs a block under the gateway's timer. The caller's flow stays where it was. */
export function timeout<T>(flow: Flow, name: string, ms: number, block: (signal: AbortSignal) => T | PromiseLike<T>): Promise<T> {
  return flows.run({ ...flow }, async () => {
    const timer = flow.scope.open<string[] | null>('timeout', { name, ms: milliseconds(ms) })
    const limit = new AbortController()
    const signal = AbortSignal.any([flow.signal, limit.signal])
    setMaxListeners(0, signal)
    let inside = true
    let children: string[] | null = null
    const expiry = timer.result
      .then(overdue => {
        children = overdue
        throw new TimeoutError(`The time limit '${name}' has passed.`)
      })
      .catch((error: unknown) => {
        // After the block, the timer's cancellation must not end work that the block has started.
        if (inside) limit.abort(error)
        throw error
      })
    flow.scope.races.noteExpiry(expiry)
    try {
      const result = await Promise.race([expiry, flows.run({ ...currentFlow(), signal }, async () => block(signal))])
      limit.signal.throwIfAborted()
      return result
    } catch (error) {
      throw limit.signal.aborted ? limit.signal.reason : error
    } finally {
      inside = false
      flows.run(flow, () => timer.cancel())
      if (children) await flows.run(flow, () => flow.scope.request('cancelChildren', { names: children }))
    }
  })
}
