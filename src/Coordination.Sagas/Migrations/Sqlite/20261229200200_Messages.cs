using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Sagas.Migrations.Sqlite;

/// <summary>Messages to runs, and the root of a child run.</summary>
[DbContext(typeof(SqliteRunsDbContext))]
[Migration("20261229200200_Messages")]
internal sealed class Messages : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            ALTER TABLE run ADD COLUMN tree_root_id TEXT;

            CREATE TABLE run_message (
                seq INTEGER PRIMARY KEY, run_id TEXT NOT NULL, id TEXT NOT NULL, name TEXT NOT NULL, bytes INTEGER NOT NULL, sent_at INTEGER NOT NULL, sent_by TEXT,
                tenant TEXT, early INTEGER NOT NULL, read_at INTEGER, read_by TEXT, problem TEXT, payload TEXT NOT NULL);
            CREATE UNIQUE INDEX ix_run_message_id ON run_message (run_id, id);
            CREATE INDEX ix_run_message_unread ON run_message (run_id, name, seq) WHERE read_at IS NULL;
            CREATE INDEX ix_run_message_early ON run_message (sent_at) WHERE early;
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql("DROP TABLE run_message; ALTER TABLE run DROP COLUMN tree_root_id;");
}
