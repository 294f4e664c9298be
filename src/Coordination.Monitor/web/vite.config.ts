import { env } from 'node:process'
import react from '@vitejs/plugin-react'
import { defineConfig } from 'vitest/config'

// The host replaces `/__BASE__/` by its mount prefix at request time; the development server is mounted at the root.
const developmentBase = {
  name: 'development-base',
  apply: 'serve' as const,
  transformIndexHtml: (html: string) => html.replace('/__BASE__/', '/'),
}

export default defineConfig({
  base: './',
  plugins: [react(), developmentBase],
  // The default is the monitor of the TicketTriage sample. It refuses a command unless the Host header matches the page's origin.
  server: { proxy: { '/api': { target: env.MONITOR_API ?? 'http://127.0.0.1:5080/coordination', changeOrigin: false } } },
  build: {
    target: 'es2023',
    sourcemap: false,
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    rollupOptions: {
      output: {
        entryFileNames: 'assets/[name]-[hash].js',
        chunkFileNames: 'assets/[name]-[hash].js',
        assetFileNames: 'assets/[name]-[hash][extname]',
      },
    },
  },
  worker: { format: 'es', rollupOptions: { output: { entryFileNames: 'assets/[name]-[hash].js' } } },
  // The tests are of pure functions: one process for all takes a third of the time.
  test: { include: ['src/**/*.test.ts', 'dev/*.test.mjs'], environment: 'node', isolate: false, pool: 'threads' },
})
