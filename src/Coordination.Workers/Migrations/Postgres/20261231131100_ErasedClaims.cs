using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Workers.Migrations.Postgres;

/// <summary>Skips new claims of an erased run or ballot, so that workers of every release treat its commands as duplicates.</summary>
[DbContext(typeof(PostgresWorkersDbContext))]
[Migration("20261231131100_ErasedClaims")]
internal sealed class ErasedClaims : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            CREATE TRIGGER step_claim_stays_erased BEFORE INSERT ON coordination.step_claim FOR EACH ROW EXECUTE FUNCTION coordination.erasure_guard();
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql("DROP TRIGGER IF EXISTS step_claim_stays_erased ON coordination.step_claim;");
}
