import { CopyButton } from '../ui/Copy'
import { revealedText } from '../ui/revealed'
import css from './operations.module.css'
import { forPowerShell } from './powerShell'

/** The same on the command line, for scripts and for the record. If PowerShell needs other quotes, a reader on Windows gets both forms. */
export function CommandLine({ text }: { text: string }) {
  const powerShell = navigator.userAgent.includes('Windows') ? forPowerShell(text) : text
  if (powerShell === text) return <Command label="On the command line" text={text} what="the command line" />
  return (
    <>
      <Command label="In PowerShell" text={powerShell} what="the command for PowerShell" />
      <Command label="In bash" text={text} what="the command for bash" />
    </>
  )
}

const Command = ({ label, text, what }: { label: string; text: string; what: string }) => (
  <div className={css.command}>
    <span className="muted">{label}</span>
    <div className={css.commandLine}>
      <code>{revealedText(text)}</code>
      <CopyButton text={text} what={what} />
    </div>
  </div>
)
