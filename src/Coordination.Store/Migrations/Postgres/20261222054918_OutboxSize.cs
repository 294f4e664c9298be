using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Persistence.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresMessagingDbContext))]
    [Migration("20261222054918_OutboxSize")]
    public class OutboxSize : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            // After a quiet hour the table is empty, and vacuuming would give its pages back. Statements that are planned then read the whole table, and go on to do so in the
            // burst that follows, for each batch that has left.
            migrationBuilder.Sql("ALTER TABLE coordination.outbox SET (vacuum_truncate = off);");
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("ALTER TABLE coordination.outbox RESET (vacuum_truncate);");
        }
    }
}
