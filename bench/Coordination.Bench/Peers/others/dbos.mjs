// Five steps in a row on DBOS, in one process.
import http from 'node:http'
import { DBOS } from '@dbos-inc/dbos-sdk'
import { insert } from './rows.mjs'

DBOS.setConfig({ name: 'peer', systemDatabaseUrl: process.env.PEER_DATABASE, systemDatabasePoolSize: 50, logLevel: 'error', runAdminServer: false })
const run = DBOS.registerWorkflow(
  async (key, text) => {
    for (let step = 1; step <= 5; step++) await DBOS.runStep(() => insert(key, step, text), { name: `s${step}` })
    return { key }
  },
  { name: 'run' },
)
await DBOS.launch()

http
  .createServer((request, response) => {
    let body = ''
    request.on('data', part => (body += part))
    request.on('end', async () => {
      try {
        const { key, text } = JSON.parse(body)
        const result = await run(key, text)
        response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(result))
      } catch (error) {
        response.writeHead(500).end(String(error))
      }
    })
  })
  .listen(Number(process.env.PEER_PORT), '127.0.0.1', () => console.log('ready'))
