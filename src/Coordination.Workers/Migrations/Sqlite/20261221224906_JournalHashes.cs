using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Workers.Migrations.Sqlite
{
    /// <inheritdoc />
    [DbContext(typeof(SqliteWorkersDbContext))]
    [Migration("20261221224906_JournalHashes")]
    public class JournalHashes : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql(JournalEndV1.Sqlite);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("DROP VIEW effect_journal_hash;");
        }
    }
}
