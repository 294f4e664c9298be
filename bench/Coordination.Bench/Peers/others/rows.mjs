// What each step does: one row, through connections of its own.
import pg from 'pg'

const pool = new pg.Pool({ connectionString: process.env.PEER_ROWS, max: 50 })

export const insert = async (key, step, text) => {
  await pool.query({ name: 'insert', text: 'insert into public.row (key, step, text) values ($1, $2, $3)', values: [key, step, text] })
}
