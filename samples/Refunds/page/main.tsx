import { useEffect, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { customers } from '../demo/shop.ts'
import type { Status } from '../demo/start.ts'
import { Chat } from './Chat.tsx'
import { Panel } from './Panel.tsx'

// The customer and the conversation's key are in the address, so that a reload or a second tab finds them.
const address = new URLSearchParams(location.search)
const customer = customers.find(name => name === address.get('customer')) ?? 'ann'
const id = address.get('chat') ?? crypto.randomUUID()
history.replaceState(null, '', `?${new URLSearchParams({ customer, chat: id })}`)
const token: string = await (await fetch(`/sign-in?customer=${customer}`, { method: 'POST' })).json()

function App() {
  const [status, setStatus] = useState<Status>()

  useEffect(() => {
    const read = async () => setStatus(await (await fetch('/status')).json())
    const timer = setInterval(() => read().catch(() => setStatus(undefined)), 300)
    return () => clearInterval(timer)
  }, [])

  return (
    <>
      <main>
        <header>
          <h1>Refund desk</h1>
          <nav>
            <span className="note">Signed in as {customer}</span>
            {customers.map(name => (
              <a key={name} href={`/?customer=${name}`}>
                {name === customer ? 'New chat' : `Sign in as ${name}`}
              </a>
            ))}
          </nav>
        </header>
        <Chat id={id} token={token} />
      </main>
      <Panel status={status} />
    </>
  )
}

createRoot(document.getElementById('root')!).render(<App />)
