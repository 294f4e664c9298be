import { Fragment, useState } from 'react'
import { count } from './format'
import { Icon } from './Icon'
import css from './json.module.css'
import { Revealed, Untrusted } from './Untrusted'

const pageSize = 50
/** About this many values are open at first. The members of a value share its room. */
const initialRoom = 600

/** Returns the beginning of a text that the reader has already seen, and where. */
export type Seen = (text: string) => { length: number; where: string } | null
interface Props<T> {
  value: T
  seen?: Seen
  depth?: number
  room?: number
}

const Text = ({ value, seen }: Props<string>) => {
  const [open, setOpen] = useState(false)
  const known = open ? null : seen?.(value)
  // A line break is shown as one; the other escapes stay.
  const text = JSON.stringify(value.slice(known?.length ?? 0)).replaceAll(/\\./g, escape => (escape === '\\n' ? '\n' : escape))
  return (
    <span className={css.string}>
      {known && (
        <button type="button" className={css.fold} onClick={() => setOpen(true)}>
          <Revealed text={`${count(known.length)} characters as in ${known.where}…`} />
        </button>
      )}
      {known?.length !== value.length && <Untrusted text={text} mono max={open ? Infinity : 1_200} />}
    </span>
  )
}

const Members = ({ value, seen, depth = 0, room = initialRoom }: Props<object>) => {
  const members = Object.entries(value)
  const [open, setOpen] = useState(depth < 6 && room >= Math.min(members.length, pageSize))
  const [limit, setLimit] = useState(pageSize)
  const isList = Array.isArray(value)
  const indent = `\n${'  '.repeat(depth)}`
  if (members.length === 0) return isList ? '[]' : '{}'
  const size = `${count(members.length)} ${isList ? 'item' : 'member'}${members.length === 1 ? '' : 's'}`
  return (
    <>
      {isList ? '[' : '{'}
      <button type="button" className={css.fold} aria-expanded={open} aria-label={size} onClick={() => setOpen(!open)}>
        <Icon name={open ? 'down' : 'chevron'} size={10} />
        {!open && size}
      </button>
      {open && (
        <>
          {members.slice(0, limit).map(([name, member], index) => (
            <Fragment key={name}>
              {`${indent}  `}
              {!isList && (
                <>
                  <Untrusted text={JSON.stringify(name)} mono />
                  {': '}
                </>
              )}
              <JsonTree value={member} seen={seen} depth={depth + 1} room={room / Math.min(members.length, pageSize)} />
              {index < members.length - 1 && ','}
            </Fragment>
          ))}
          {members.length > limit && (
            <button type="button" className={css.fold} onClick={() => setLimit(limit * 4)}>
              {count(members.length - limit)} more…
            </button>
          )}
          {indent}
        </>
      )}
      {isList ? ']' : '}'}
    </>
  )
}

/** JSON whose objects and arrays fold. It belongs in a `pre`. */
export const JsonTree = ({ value, ...rest }: Props<unknown>) =>
  typeof value === 'string' ? (
    <Text value={value} {...rest} />
  ) : typeof value === 'object' && value !== null ? (
    <Members value={value} {...rest} />
  ) : (
    <span className={css.literal}>{JSON.stringify(value) ?? 'nothing'}</span>
  )
