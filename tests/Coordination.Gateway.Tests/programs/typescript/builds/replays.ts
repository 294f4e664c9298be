// Replays the exports that the further arguments name with the build in the first, and prints how each has ended.

import { replay, ReplayDiverged, ReplayError, ReplaySuspended } from 'coordination-agents/testing'
import { support } from './edited.ts'

async function endOf(file: string): Promise<string> {
  try {
    const { output, recordedOutput } = await replay(support, file)
    return output === recordedOutput ? 'same output' : `output ${output}`
  } catch (error) {
    if (error instanceof ReplayDiverged) return `diverged at ${error.call} ${error.path ?? '-'}: ${error.message}`
    if (error instanceof ReplaySuspended) return 'suspended'
    if (error instanceof ReplayError) return `refused: ${error.message}`
    if (error instanceof RangeError) return `own error ${error.message}`
    throw error
  }
}

for (const file of process.argv.slice(3)) console.log('End:', JSON.stringify(await endOf(file)))
