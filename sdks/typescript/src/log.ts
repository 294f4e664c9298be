/** Logs an error of an agent's code. Its text may be a stranger's, so no control character reaches the terminal. */
export function logError(message: string, error: unknown): void {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
  console.error(message, text.replaceAll(/(?![\n\t])[\p{Cc}\p{Cf}]/gu, '?'))
}
