// With `node --import`, takes the TypeScript SDK from its source in the folder that BENCH_SDKS names.

import { registerHooks } from 'node:module'
import { pathToFileURL } from 'node:url'

const sdk = pathToFileURL(`${process.env.BENCH_SDKS}/typescript/src/index.ts`).href

registerHooks({ resolve: (specifier, context, next) => next(specifier === 'coordination-agents' ? sdk : specifier, context) })
