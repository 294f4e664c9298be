// Serves the page, the shop and the scripted model, and keeps `coordination serve` running with the agent.
import { spawn, type ChildProcess } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { dirname } from 'node:path'
import { json } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { createServer } from 'vite'
import { complete, type Message } from './model.ts'
import { bank, customers, findOrder, pay, purchases, type Payment } from './shop.ts'

export type Status = { isUp: boolean; starts: number; monitor: string; bank: typeof bank }

const { values: options } = parseArgs({
  options: {
    endpoint: { type: 'string' },
    model: { type: 'string', default: 'scripted' },
    port: { type: 'string', default: '5173' },
    'dev-port': { type: 'string', default: '5080' },
    database: { type: 'string', default: '.coordination/dev.db' },
  },
})
process.chdir(`${import.meta.dirname}/..`)
const [page, api] = [`http://127.0.0.1:${options.port}`, `http://127.0.0.1:${options['dev-port']}`]
const status: Status = { isUp: false, starts: 0, monitor: `${api}/coordination`, bank }
let dev: ChildProcess | undefined

// A real shop has an identity provider. Here each customer gets a token, whose hash the host reads.
const tokens = new Map(customers.map(name => [name, randomUUID()]))
const tokensFile = `${dirname(options.database)}/tokens.json`
const hashes = [...tokens].map(([name, token]) => ({ name, sha256: createHash('sha256').update(token).digest('hex') }))
await mkdir(dirname(tokensFile), { recursive: true })
await writeFile(tokensFile, JSON.stringify({ tokens: hashes }))

async function announceWhenReady(child: ChildProcess) {
  while (!(await fetch(`${api}/health/ready`).catch(() => undefined))?.ok) await setTimeout(200)
  if (child !== dev) return
  Object.assign(status, { isUp: true, starts: status.starts + 1 })
  console.log(`Chat:     ${page}`)
}

function startAgent() {
  const settings = ['--urls', api, '--monitor', '--database', options.database]
  const child = spawn(process.env.COORDINATION_BIN ?? 'coordination', ['serve', ...settings, '--', process.execPath, 'agent.ts'], {
    stdio: ['ignore', 'inherit', 'inherit'],
    env: {
      ...process.env,
      // This opens the monitor to this machine without a sign-in.
      DOTNET_ENVIRONMENT: 'Development',
      Coordination__Api__ToolsFile: 'tools.json',
      Coordination__Api__TokensFile: tokensFile,
      COORDINATION_MODEL_CHAT_URL: options.endpoint ?? `${page}/model`,
      // This demo is the supervisor, and counts the restarts.
      Coordination__Gateway__Restart: 'false',
      MODEL: options.model,
      SHOP: `${page}/shop`,
    },
  })
  dev = child
  void announceWhenReady(child)
  child.on('error', error => {
    console.error(`${error.message}. Put the command \`coordination\` on the PATH, or name it in COORDINATION_BIN. See README.md.`)
    process.exit(1)
  })
  child.on('close', code => {
    // After a failed start, the host has printed the cause.
    if (!status.isUp) process.exit(code ?? 1)
    status.isUp = false
    startAgent()
  })
}

async function route(request: IncomingMessage, response: ServerResponse, next: () => void) {
  const send = (value: unknown) => response.setHeader('Content-Type', 'application/json').end(JSON.stringify(value))
  const { pathname, searchParams } = new URL(request.url!, page)
  if (request.headers['sec-fetch-site'] === 'cross-site' && request.method === 'POST') return response.writeHead(403).end()
  switch (`${request.method} ${pathname}`) {
    case 'GET /status':
      return send(status)
    case 'POST /kill':
      return send(status.isUp && dev?.kill('SIGKILL'))
    case 'POST /sign-in':
      return send(tokens.get(searchParams.get('customer') ?? '') ?? null)
    case 'GET /shop/orders':
      return send(findOrder(Number(searchParams.get('order')), searchParams.get('customer')))
    case 'GET /shop/purchases':
      return send(purchases(searchParams.get('customer')))
    case 'POST /shop/refunds':
      return send(pay((await json(request)) as Payment))
    case 'POST /model/chat/completions': {
      const { messages } = (await json(request)) as { messages: Message[] }
      return pipeline(complete(messages), response.setHeader('Content-Type', 'text/event-stream'))
    }
    default:
      return next()
  }
}

const server = await createServer({
  root: 'page',
  logLevel: 'warn',
  server: {
    host: '127.0.0.1',
    port: Number(options.port),
    strictPort: true,
    proxy: {
      '/api': {
        target: api,
        // A stream that breaks behind the proxy must end for the page too.
        configure: proxy => proxy.on('proxyRes', (from, _, to) => from.on('error', () => to.destroy())),
      },
    },
  },
  plugins: [
    {
      name: 'demo',
      configureServer({ middlewares }) {
        middlewares.use((request, response, next) => void route(request, response, next).catch(() => response.destroy()))
      },
    },
  ],
})
await server.listen()
process.on('SIGINT', () => process.exit())
process.on('exit', () => dev?.kill())
startAgent()
