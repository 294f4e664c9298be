// Serves the ports of some generated applications, and kills itself before each prompt whose number the file `kills` has.
// Usage: worker.ts MODULE PROVIDER_URL SEED...

import { appendFileSync, readFileSync } from 'node:fs'
import { currentContext, serve } from '../../src/index.ts'
import type { Framework } from './application.ts'

const [module, url, ...seeds] = process.argv.slice(2) as [string, string, ...string[]]
const { framework } = (await import(module)) as { framework: Framework }
const kills = JSON.parse(readFileSync('kills', 'utf8')) as number[]

function beforePrompt(): void {
  if (currentContext().isReplaying) return
  appendFileSync('prompts', '.')
  if (!kills.includes(readFileSync('prompts').length)) return
  appendFileSync('killed', '.')
  process.kill(process.pid, 'SIGKILL')
}

const log = (call: string) => appendFileSync('calls', `${call}\n`)
await serve(seeds.map(seed => framework(Number(seed), { url, log, beforePrompt }).port()))
