using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Workers.Migrations.Sqlite;

/// <summary>Skips new claims of an erased run or ballot, so that workers of every release treat its commands as duplicates.</summary>
[DbContext(typeof(SqliteWorkersDbContext))]
[Migration("20261231131100_ErasedClaims")]
internal sealed class ErasedClaims : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            CREATE TRIGGER step_claim_stays_erased BEFORE INSERT ON step_claim WHEN EXISTS (SELECT 1 FROM erasure WHERE id = NEW.run_id AND sealed)
            BEGIN SELECT RAISE(IGNORE); END;
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql("DROP TRIGGER step_claim_stays_erased;");
}
